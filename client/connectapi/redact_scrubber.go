package connectapi

import (
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// A secret shorter than wordBytesMax is hidden only where it is a whole word. Otherwise it would
// match parts of many ordinary words.
const wordBytesMax = 4

// passwordPattern matches passwords in URLs, connection strings, JAAS configs and HTTP headers.
var passwordPattern = regexp.MustCompile(`(?i)://[^:/\s]*:([^/\s]+)@` +
	`|password\s*=\s*(?:"([^"]*)"|'([^']*)'|([^&;\s]+))|\b(?:bearer|basic) +([^,|\s]+)` +
	`|[?&][\w-]*(?:auth|code|key|secret|sig|token)[\w-]*=([^&\s]+)`)

// EmbeddedPasswords returns the passwords within a value, both as written and URL-decoded.
func EmbeddedPasswords(value string) (found []string) {
	if !strings.ContainsAny(value, "@= ") {
		return nil
	}
	for _, match := range passwordPattern.FindAllStringSubmatch(value, -1) {
		password := strings.Join(match[1:], "")
		decoded, _ := url.PathUnescape(password) // empty if malformed
		found = append(found, password, decoded)
	}
	return found
}

// Scrubber hides a set of secrets, also when they are quoted, URL-encoded or split at commas.
type Scrubber struct{ forms []string }

// NewScrubber returns a Scrubber for the given secrets.
func NewScrubber(secrets []string) *Scrubber {
	var forms []string
	for _, secret := range secrets {
		for _, part := range append(strings.Split(secret, ","), secret) {
			if part = strings.TrimSpace(part); part != "" {
				quoted := strconv.Quote(part)
				forms = append(forms, part, quoted[1:len(quoted)-1],
					url.QueryEscape(part), url.PathEscape(part), url.User(part).String())
			}
		}
	}
	slices.Sort(forms)
	return &Scrubber{slices.Compact(forms)}
}

// Text replaces each secret, or run of overlapping secrets, with Hidden.
func (s *Scrubber) Text(text string) string {
	hidden := make([]bool, len(text))
	for _, form := range s.forms {
		for start, marked := 0, 0; ; start++ {
			skip := strings.Index(text[start:], form)
			if skip < 0 {
				break
			}
			start += skip
			end := start + len(form)
			if form == "s" && inWord(text, start-2) && text[start-1] == '\'' {
				continue // a possessive
			}
			if len(form) >= wordBytesMax || !inWord(text, start-1) && !inWord(text, end) {
				for marked = max(marked, start); marked < end; marked++ {
					hidden[marked] = true
				}
			}
		}
	}
	var out strings.Builder
	for i := range hidden {
		if !hidden[i] {
			out.WriteByte(text[i])
		} else if i == 0 || !hidden[i-1] {
			out.WriteString(Hidden)
		}
	}
	return out.String()
}

func inWord(text string, i int) bool {
	if i < 0 || i >= len(text) {
		return false
	}
	c := text[i]
	return '0' <= c && c <= '9' || 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z'
}
