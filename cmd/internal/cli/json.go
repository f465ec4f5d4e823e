package cli

import (
	"encoding/json"
	"strings"
)

// EncodeJSON is like json.Marshal, but escapes all control characters and does not escape HTML.
func EncodeJSON(value any) (string, error) {
	var out strings.Builder
	encoder := json.NewEncoder(&out)
	encoder.SetEscapeHTML(false)
	err := encoder.Encode(value)
	return escapeJSON(strings.TrimSuffix(out.String(), "\n")), err
}

// JSONName converts a column name to a JSON field name: "min version" becomes "minVersion".
func JSONName(title string) string {
	words := strings.Fields(title)
	for i, word := range words {
		if i > 0 {
			words[i] = strings.ToUpper(word[:1]) + word[1:]
		}
	}
	return strings.Join(words, "")
}
