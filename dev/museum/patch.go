package main

import (
	"fmt"
	"strings"
)

// patchContext is the number of context lines around a change, as in git.
const patchContext = 3

// patch returns a unified diff for git apply between two versions of a file that differ in one
// place.
func patch(name string, before, after []byte) string {
	old, changed := strings.SplitAfter(string(before), "\n"), strings.SplitAfter(string(after), "\n")
	first := 0
	for first < min(len(old), len(changed)) && old[first] == changed[first] {
		first++
	}
	last := 0 // length of the common suffix, in lines
	for last < min(len(old), len(changed))-first &&
		old[len(old)-1-last] == changed[len(changed)-1-last] {
		last++
	}
	from := max(first-patchContext, 0)
	// Exclude the empty element after the final newline.
	to := min(len(old)-last+patchContext, len(old)-1)
	end := to + len(changed) - len(old)
	var b strings.Builder
	fmt.Fprintf(&b, "--- a/%s\n+++ b/%s\n@@ -%d,%d +%d,%d @@\n", name, name, from+1, to-from,
		from+1, end-from)
	write := func(sign string, lines []string) {
		for _, line := range lines {
			b.WriteString(sign + line)
		}
	}
	write(" ", old[from:first])
	write("-", old[first:len(old)-last])
	write("+", changed[first:len(changed)-last])
	write(" ", old[len(old)-last:to])
	return b.String()
}
