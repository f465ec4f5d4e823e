package worker

import (
	"maps"
	"slices"
	"strings"

	"odradek/client/connectapi"
	"odradek/connect"
	"odradek/connect/internal/pipeline"
)

const hidden = connectapi.Hidden

func isMasked(text string) bool { return strings.Contains(text, hidden) }

func (a *restServer) pluginOf(config map[string]string) connect.Plugin {
	// the zero Plugin if the class is unknown
	plugin, _ := pipeline.Find(a.Plugins, config[classSetting])
	return plugin
}

// mask returns a copy of config without secrets. That prevents only accidental disclosure: an API
// user can change a connector's host and keep its secret.
func (a *restServer) mask(config map[string]string) connectapi.Config {
	plugin, masked := a.pluginOf(config), connectapi.Config{}
	shown := connectapi.MaskNames(config)
	for name, value := range config {
		if name != nameSetting && name != classSetting {
			// If the plugin is unknown, treat every setting as secret: this worker cannot tell which are
			// passwords.
			value = connectapi.Mask(name, value, plugin.Name == "" || pipeline.Secret(plugin, name))
		}
		masked[shown[name]] = value
	}
	return masked
}

// unmask returns a copy of next with the stored secret restored in each masked name and value that
// the client sent back unchanged. It also returns the settings whose values still contain a mask.
func (a *restServer) unmask(
	next, stored map[string]string,
) (_ map[string]string, unresolved []string) {
	next = connectapi.UnmaskNames(next, stored)
	masked := connectapi.UnmaskNames(a.mask(stored), stored)
	// Restore secrets only if the plugin is unchanged. Another plugin might not treat the same setting
	// as a secret, and would reveal it.
	samePlugin := a.pluginOf(next).Name == a.pluginOf(stored).Name
	for _, name := range slices.Sorted(maps.Keys(next)) {
		switch {
		case !isMasked(next[name]):
		case samePlugin && next[name] == masked[name]:
			next[name] = stored[name]
		default:
			unresolved = append(unresolved, name)
		}
	}
	return next, unresolved
}
