package pipeline

import (
	"slices"
	"strings"

	"odradek/client/connectapi"
	"odradek/connect"
	"odradek/connect/internal/convert/confluent"
)

// Secret reports whether the value of a setting must be hidden. That is the case if its type is
// Password, or if its name suggests a secret and the plugin implements no setting of exactly that
// name.
func Secret(plugin connect.Plugin, name string) bool {
	s, _ := declaration(plugin.Settings, name)
	if _, own, ok := strings.Cut(name, ".converter."); ok && s.Name == "" {
		// The converters that have credentials declare them alike.
		if s, _ := declaration(confluent.Classes[0].Settings, own); implemented(s) {
			return s.Type == connect.Password
		}
	}
	if s.Name == name && implemented(s) || s.Type == connect.Password {
		return s.Type == connect.Password
	}
	name = connectapi.MaskName(name) // the words in a salt mean nothing
	return connectapi.SuggestsSecret(name) || !implemented(s) && connectapi.MaySuggestSecret(name)
}

func implemented(s connect.Setting) bool {
	return s.Name != "" && !s.Ignored && s.Unsupported == ""
}

// declaration returns the setting called name, or else the longest Prefix setting that matches
// name.
func declaration(settings []connect.Setting, name string) (best connect.Setting, found bool) {
	for _, s := range settings {
		if s.Name == name || slices.Contains(s.Aliases, name) {
			return s, true
		}
		if s.Prefix && strings.HasPrefix(name, s.Name) && len(s.Name) >= len(best.Name) {
			best, found = s, true
		}
	}
	return best, found
}
