package store

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode/utf16"
)

// format returns the text of a properties file. It is ASCII, so that Java's tools read it too.
func format(properties map[string]string) string {
	var out strings.Builder
	for _, key := range slices.Sorted(maps.Keys(properties)) {
		fmt.Fprintf(&out, "%s=%s\n", escape(key, `\ =:#!`), escape(properties[key], `\`))
	}
	return out.String()
}

func escape(text, special string) string {
	var out strings.Builder
	for i, unit := range utf16.Encode([]rune(text)) {
		switch r := rune(unit); {
		case r < ' ' || r > '~':
			fmt.Fprintf(&out, `\u%04x`, unit)
		case strings.ContainsRune(special, r) || i == 0 && r == ' ':
			out.WriteString(`\` + string(r))
		default:
			out.WriteRune(r)
		}
	}
	return out.String()
}
