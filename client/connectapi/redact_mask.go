package connectapi

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
)

// Hidden replaces a secret, as in Kafka's logs.
const Hidden = "[hidden]"

var secretWords = []string{"password", "secret", "token", "credential", "jaas", "authorization",
	"keystore.key", "api.key", "apikey", "api-key"}

var (
	// reference matches a config provider reference, which holds only the location of a secret.
	reference = regexp.MustCompile(`^\$\{(?:env|file|directory):[^{}]+\}$`)
	// embeddedSecrets capture credentials in URLs and connection strings, even in malformed ones.
	embeddedSecrets = []*regexp.Regexp{
		regexp.MustCompile(`(?s)://(?:\$\{[^}]*\}|[^:/])*:(.+)@`),
		regexp.MustCompile(`(?i)https?://([^:/@]+)@`),
		regexp.MustCompile(`(?i)(?:^|[\s;,])\w*password\s*=\s*('(?:\\.|[^'])*'|"(?:\\.|[^"])*"|\S+)`),
	}
	queryParameter = regexp.MustCompile(`[?&]([^=&?]+)=([^&]+)`)
	// publicParameters are the only query parameters whose values are shown. All others are hidden,
	// because a parameter of any name may hold a token.
	publicParameters = []string{"user", "ssl", "sslmode", "sslrootcert", "sslcert", "sslkey",
		"currentSchema", "ApplicationName", "application_name"}
)

// SuggestsSecret reports whether the name of a setting suggests that its value is a secret.
func SuggestsSecret(name string) bool {
	name = strings.ToLower(name)
	return slices.ContainsFunc(secretWords, func(w string) bool { return strings.Contains(name, w) })
}

var foreignSecret = regexp.MustCompile(`(?i)passwd|passphrase|pwd|\bpass\b|user\.info|keyfile|` +
	`webhook|(private|access|account|api|sas|license|encryption|customer)[._-]?key$|license$|` +
	`connection[._]?string`)

// MaySuggestSecret supplements SuggestsSecret with the names under which third-party plugins keep
// secrets. Use it where the type of a setting is unknown or unreliable.
func MaySuggestSecret(name string) bool { return foreignSecret.MatchString(name) }

// Mask hides the whole value of a secret setting, and the credentials within any other value.
// References to config providers remain visible.
func Mask(name, value string, isSecret bool) string {
	var out strings.Builder
	end := 0
	for _, s := range secretSpans(name, value, isSecret) {
		if s.start >= end {
			out.WriteString(value[end:s.start] + Hidden)
		}
		end = max(end, s.end)
	}
	return out.String() + value[end:]
}

// Secrets returns the parts of a value that Mask hides.
func Secrets(name, value string, isSecret bool) (parts []string) {
	for _, s := range secretSpans(name, value, isSecret) {
		parts = append(parts, value[s.start:s.end])
	}
	return parts
}

// span is a range of bytes in a value.
type span struct{ start, end int }

// secretSpans returns the secret parts of a setting, ordered by their start. They may overlap.
func secretSpans(name, value string, isSecret bool) (spans []span) {
	add := func(start, end int) {
		if start < end && !reference.MatchString(value[start:end]) {
			spans = append(spans, span{start, end})
		}
	}
	if isSecret {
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
