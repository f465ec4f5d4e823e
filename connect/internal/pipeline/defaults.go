package pipeline

import (
	"maps"
	"slices"
	"strings"

	"odradek/connect"
	"odradek/connect/internal/convert/confluent"
)

var converterSettings = []string{"key.converter", "value.converter"}

// inherited returns the worker's defaults that apply to a plugin. A source of raw bytes, such as a
// mirror, inherits no converter, because any other would re-encode its records.
func inherited(plugin connect.Plugin, workerDefaults map[string]string) map[string]string {
	defaults := maps.Clone(workerDefaults)
	for _, name := range converterSettings {
		if plugin.OpenSink == nil && strings.Contains(plugin.Defaults[name], "ByteArray") {
			deletePrefix(defaults, name)
		}
	}
	return defaults
}

// merge combines configurations, with later layers taking precedence. A layer that names a
// converter discards that converter's settings from earlier layers, and one that names another
// schema registry discards their credentials.
func merge(layers ...map[string]string) map[string]string {
	merged := map[string]string{}
	for _, layer := range layers {
		for _, converter := range converterSettings {
			if _, named := layer[converter]; named {
				deletePrefix(merged, converter+".")
			}
			displace(merged, layer, converter+".")
		}
		maps.Copy(merged, layer)
	}
	return merged
}

func displace(merged, layer map[string]string, prefix string) {
	var changed []string
	for name, value := range layer {
		if own, ok := strings.CutPrefix(name, prefix); ok && value != merged[name] {
			changed = append(changed, own)
		}
	}
	maps.DeleteFunc(merged, func(name, _ string) bool {
		inherited, ok := strings.CutPrefix(name, prefix)
		return ok && slices.ContainsFunc(changed,
			func(own string) bool { return confluent.Displaces(own, inherited) })
	})
}

// withDefaults returns values merged into defaults. A value replaces the default of its setting
// even if the two use different aliases.
func withDefaults(plugin connect.Plugin, defaults, values map[string]string) map[string]string {
	merged := merge(defaults, values)
	if len(defaults) == 0 {
		return merged
	}
	given := func(name string) bool { _, ok := values[name]; return ok }
	plugin.Validate = nil
	for _, s := range parse(plugin, merged).settings {
		if names := append(s.Aliases, s.Name); slices.ContainsFunc(names, given) {
			for _, name := range slices.DeleteFunc(names, given) {
				delete(merged, name)
			}
		}
	}
	return merged
}
