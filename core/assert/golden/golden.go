package golden

import (
	"os" //tidy:allow banned-import only tests import this package
	"strings"
	"testing"

	"odradek/internal/base/script"
)

// Rewriting reports whether the golden files are to be written anew.
func Rewriting() bool { return script.Rewriting() }

// Check compares what a test got with a file, or writes the file.
func Check(t testing.TB, file, got string) {
	t.Helper()
	script.Check(t, file, got)
}

// Scripts runs a test for each file that a pattern matches, as testdata/*.txt. play gets what
// the file says, does it, and returns the file as it has to be: the script with what came of
// each step.
func Scripts(
	t *testing.T, pattern string, play func(t *testing.T, script string) string,
) {
	t.Helper()
	script.EachFile(t, pattern, func(t *testing.T, _, text string) string { return play(t, text) })
}

// Cases runs the cases of one file, each of which is a title, a script, and what comes of it:
//
//	-- TITLE
//	SCRIPT
//	=> RESULT
//
// play gets a script and returns the result. What is before the first case stays as it is.
func Cases(t testing.TB, file string, play func(title, script string) (result string)) {
	t.Helper()
	raw, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	cases := strings.Split(string(raw), "\n-- ")
	for i, text := range cases[1:] {
		title, rest, _ := strings.Cut(text, "\n")
		script, _, _ := strings.Cut(rest, "=>")
		cases[i+1] = title + "\n" + script + "=> " + play(title, script) + "\n"
	}
	Check(t, file, strings.Join(cases, "\n-- "))
}
