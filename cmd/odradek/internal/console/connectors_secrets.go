package console

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"odradek/client/connectapi"
	"odradek/cmd/odradek/internal/console/web"
)

const (
	nameSetting  = "name"
	classSetting = "connector.class"
	// pluginsMax limits how many of a connector's plugins readConnectorSettings asks the worker to
	// describe.
	pluginsMax = 32
	// messageCharactersMax fits a Java stack trace with several causes.
	messageCharactersMax = 20_000
)

var (
	// pluginSetting matches a setting that names a plugin, and captures the prefix of its settings.
	pluginSetting = regexp.MustCompile(
		`^(?:((?:transforms|predicates)\.[^.]+)\.type|((?:key|value|header)\.converter))$`)
	// secretValue matches values that embed a credential whose start or end is hard to find. Such a
	// value is hidden entirely.
	secretValue = regexp.MustCompile(`(?i)PRIVATE KEY-----|jdbc:oracle:\w+:[^@/]+/|\bbearer \S|` +
		`(authorization|api[_-]?key)"?\s*:|"\w*(password|secret|token)"\s*:|` +
		`;\s*\w*(pwd|key|secret|token)\s*=|;\s*password\s*=\s*\{`)
)

// connectorSettings is the configuration of a connector. Only the masked field, in which secrets
// are hidden, may be sent to a browser.
type connectorSettings struct {
	stored, masked connectapi.Config
	scrubber       connectapi.Scrubber
}

// declarations holds the setting definitions that the worker reports for a connector's plugins.
type declarations struct {
	// types has the type of each declared setting, such as PASSWORD.
	types map[string]string
	// unknown has the setting prefixes of the plugins that the worker did not describe. Settings with
	// these prefixes are treated as secrets.
	unknown []string
}

// readConnectorSettings fetches a connector's configuration and determines its secrets.
func readConnectorSettings(ctx context.Context, worker *connectapi.Client,
	name string) (connectorSettings, error) {
	stored, err := worker.Config(ctx, name)
	if err != nil {
		return connectorSettings{}, err
	}
	classes := map[string]string{"": stored[classSetting]}
	for name, class := range stored {
		if m := pluginSetting.FindStringSubmatch(name); m != nil {
			classes[m[1]+m[2]+"."] = class
		}
	}
	d := declarations{types: map[string]string{}}
	for i, prefix := range slices.Sorted(maps.Keys(classes)) {
		if i >= pluginsMax {
			d.unknown = append(d.unknown, prefix)
			continue
		}
		declared, err := worker.Settings(ctx, strings.TrimSpace(classes[prefix]))
		if workerStatusOf(err) != 0 {
			d.unknown = append(d.unknown, prefix)
		} else if err != nil {
			return connectorSettings{}, err
		}
		for _, s := range declared {
			d.types[prefix+s.Name] = s.Type
		}
	}
	return d.mask(stored), nil
}

func (d declarations) mask(stored connectapi.Config) connectorSettings {
	masked, secrets := connectapi.Config{}, []string{}
	for name, shown := range connectapi.MaskNames(stored) {
		value := stored[name]
		if name == nameSetting || name == classSetting || pluginSetting.MatchString(name) {
			masked[name] = value
			continue
		}
		isSecret := d.isSecret(name, value)
		masked[shown] = connectapi.Mask(name, value, isSecret)
		secrets = append(secrets, connectapi.NameSecrets(name)...)
		secrets = append(secrets, connectapi.Secrets(name, value, isSecret)...)
		secrets = append(secrets, connectapi.EmbeddedPasswords(value)...)
	}
	return connectorSettings{stored, masked, *connectapi.NewScrubber(secrets)}
}

func (d declarations) isSecret(name, value string) bool {
	switch d.types[name] {
	case "PASSWORD":
		return true
	case "BOOLEAN", "SHORT", "INT", "LONG", "DOUBLE", "CLASS":
		return false
	}
	name = connectapi.MaskName(name) // the words in a salt mean nothing
	// Exempt names that end in .url: a setting such as token.endpoint.url suggests a secret but holds
	// only an address.
	return connectapi.SuggestsSecret(name) && !strings.HasSuffix(name, ".url") ||
		connectapi.MaySuggestSecret(name) || secretValue.MatchString(value) ||
		slices.ContainsFunc(d.unknown, func(p string) bool { return strings.HasPrefix(name, p) })
}

// scrub hides the stored secrets in a worker's message. It also hides any other recognizable
// password, because the console knows neither the values of config provider references nor the
// secrets of earlier configurations.
func (s connectorSettings) scrub(text string) string {
	text = web.Shorten(messageCharactersMax, s.scrubber.Text(text))
	return connectapi.NewScrubber(connectapi.EmbeddedPasswords(text)).Text(text)
}

// text returns the masked settings for editing.
func (s connectorSettings) text() string {
	var out strings.Builder
	encoder := json.NewEncoder(&out)
	encoder.SetEscapeHTML(false)
	encoder.SetIndent("", "  ")
	_ = encoder.Encode(s.masked) // a map of strings always encodes
	return out.String()
}

// revision returns a hash of the masked settings. It excludes the secrets, because their hash would
// allow guessing them offline.
func (s connectorSettings) revision() string {
	return fmt.Sprintf("%x", sha256.Sum256([]byte(s.text())))
}
