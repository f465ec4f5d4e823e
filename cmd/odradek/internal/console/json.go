package console

import (
	"encoding/base64"
	"encoding/json"
	"strings"
	"unicode/utf8"
)

type JSONHeader struct {
	Name        string  `json:"name"`
	Value       *string `json:"value"`
	ValueBase64 string  `json:"valueBase64,omitempty"`
}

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

// EncodeJSON is json.Marshal without the escapes that are for HTML.
func EncodeJSON(value any) (string, error) {
	var out strings.Builder
	encoder := json.NewEncoder(&out)
	encoder.SetEscapeHTML(false)
	err := encoder.Encode(value)
	return visibleJSON(strings.TrimSuffix(out.String(), "\n")), err
}

// JSONName makes a JSON name of a title: "min version" is minVersion.
func JSONName(title string) string {
	words := strings.Fields(title)
	for i, word := range words {
		if i > 0 {
			words[i] = strings.ToUpper(word[:1]) + word[1:]
		}
	}
	return strings.Join(words, "")
}
