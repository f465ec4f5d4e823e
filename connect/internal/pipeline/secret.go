package pipeline

import (
	"strings"

	"odradek/connect"
	"odradek/internal/connectapi/redact"
)

// Secret reports whether the value of a setting must be hidden: it is a Password, or the plugin
// does not declare its exact name and the name suggests a secret.
func Secret(plugin connect.Plugin, name string) bool {
	s, _ := declaration(plugin.Settings, name)
	if s.Name == name || s.Type == connect.Password {
		return s.Type == connect.Password
	}
	return redact.SuggestsSecret(name)
}

// declaration returns the setting with the name, or else with the longest prefix of it.
func declaration(settings []connect.Setting, name string) (best connect.Setting, found bool) {
	for _, s := range settings {
		if s.Name == name {
			return s, true
		}
		if s.Prefix && strings.HasPrefix(name, s.Name) && len(s.Name) >= len(best.Name) {
			best, found = s, true
		}
	}
	return best, found
}
