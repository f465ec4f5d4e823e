package rest

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"

	"odradek/connect"
	"odradek/connect/internal/pipeline"
	"odradek/internal/connectapi"
)

// hidden replaces a secret, as in Kafka's logs.
const hidden = "[hidden]"

var (
	// reference matches a value that only says where a secret is.
	reference = regexp.MustCompile(`^\$\{(?:env|file|directory):[^{}]+\}$`)
	// embeddedSecrets capture credentials in URLs and connection strings, even in malformed ones.
	embeddedSecrets = []*regexp.Regexp{
		regexp.MustCompile(`(?s)://(?:\$\{[^}]*\}|[^:/])*:(.+)@`),
		regexp.MustCompile(`(?i)https?://([^:/@]+)@`),
		regexp.MustCompile(`(?i)(?:^|[\s;,])\w*password\s*=\s*('(?:\\.|[^'])*'|"(?:\\.|[^"])*"|\S+)`),
	}
	queryParameter = regexp.MustCompile(`[?&]([^=&?]+)=([^&]+)`)
	// publicParameters are the only query parameters shown, since tokens have arbitrary names.
	publicParameters = []string{"user", "ssl", "sslmode", "sslrootcert", "sslcert", "sslkey",
		"currentSchema", "ApplicationName", "application_name"}
)

// span is a range of bytes in a value.
type span struct{ start, end int }

// secretSpans returns the secret parts of a setting, ordered by their start. They may overlap.
func secretSpans(plugin connect.Plugin, name, value string) (spans []span) {
	add := func(start, end int) {
		if start < end && !reference.MatchString(value[start:end]) {
			spans = append(spans, span{start, end})
		}
	}
	if name == nameSetting || name == classSetting {
		return nil
	}
	// A worker that lacks the plugin cannot tell which of its settings are passwords.
	if plugin.Name == "" || pipeline.Secret(plugin, name) {
		add(0, len(value))
		return spans
	}
	for _, pattern := range embeddedSecrets {
		for _, m := range pattern.FindAllStringSubmatchIndex(value, -1) {
			add(m[2], m[3])
		}
	}
	if strings.Contains(value, "://") || strings.HasSuffix(name, "url") {
		for _, m := range queryParameter.FindAllStringSubmatchIndex(value, -1) {
			if !slices.Contains(publicParameters, value[m[2]:m[3]]) {
				add(m[4], m[5])
			}
		}
	}
	slices.SortFunc(spans, func(a, b span) int { return cmp.Compare(a.start, b.start) })
	return spans
}

func (a *API) pluginOf(config map[string]string) connect.Plugin {
	plugin, _ := pipeline.Find(a.Plugins, config[classSetting]) // the zero Plugin hides everything
	return plugin
}

// mask returns a copy of config without secrets.
func (a *API) mask(config map[string]string) connectapi.Config {
	plugin, masked := a.pluginOf(config), connectapi.Config{}
	for name, value := range config {
		var out strings.Builder
		end := 0
		for _, s := range secretSpans(plugin, name, value) {
			if s.start >= end {
				out.WriteString(value[end:s.start] + hidden)
			}
			end = max(end, s.end)
		}
		masked[name] = out.String() + value[end:]
	}
	return masked
}

// unmask returns a copy of next in which each value that is still as mask returned it has its
// stored secret again. It also returns the settings in which a mask remains.
func (a *API) unmask(next, stored map[string]string) (_ map[string]string, unresolved []string) {
	next, masked := maps.Clone(next), a.mask(stored)
	// Another plugin might not treat the same setting as a secret.
	samePlugin := a.pluginOf(next).Name == a.pluginOf(stored).Name
	for _, name := range slices.Sorted(maps.Keys(next)) {
		switch {
		case !strings.Contains(next[name], hidden):
		case samePlugin && next[name] == masked[name]:
			next[name] = stored[name]
		default:
			unresolved = append(unresolved, name)
		}
	}
	return next, unresolved
}
