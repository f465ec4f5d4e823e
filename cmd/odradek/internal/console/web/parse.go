package web

import (
	"regexp"
	"strings"
)

var stringOrSpace = regexp.MustCompile(`"(?:[^"\\]|\\.)*"|[\pZ\x{feff}\x{200b}]`)

// CleanJSON removes a byte-order mark. If text is a JSON object, it also replaces no-break and
// zero-width spaces outside strings with plain spaces. Text copied from a web page often contains
// them.
func CleanJSON(text string) string {
	text = strings.TrimPrefix(text, "\ufeff")
	if !strings.HasPrefix(strings.TrimSpace(text), "{") {
		return text
	}
	return stringOrSpace.ReplaceAllStringFunc(text, func(match string) string {
		if match[0] == '"' {
			return match
		}
		return " "
	})
}
