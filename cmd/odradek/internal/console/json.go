package console

import (
	"encoding/base64"
	"encoding/json"
	"strings"
	"unicode/utf8"
)

// JSONHeader is a record header in JSON output.
type JSONHeader struct {
	Name        string  `json:"name"`
	Value       *string `json:"value"`
	ValueBase64 string  `json:"valueBase64,omitempty"`
}

// TextOrBase64 returns field as text if it is valid UTF-8, and in base64 otherwise. Both results
// are zero for a nil field.
func TextOrBase64(field []byte) (text *string, encoded string) {
	switch {
	case field == nil:
		return nil, ""
	case utf8.Valid(field):
		s := string(field)
		return &s, ""
	}
	return nil, base64.StdEncoding.EncodeToString(field)
}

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
