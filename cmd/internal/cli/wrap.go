package cli

import "strings"

// WrapText breaks a paragraph into lines, which leave room for an indent of four columns.
func WrapText(text string) []string {
	const columns = helpColumns - 4
	var lines []string
	for _, word := range strings.Fields(text) {
		last := len(lines) - 1
		if last >= 0 && len(lines[last])+1+len(word) <= columns {
			lines[last] += " " + word
		} else {
			lines = append(lines, word)
		}
	}
	return lines
}
