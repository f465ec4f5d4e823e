package golden

import (
	"os" //tidy:allow banned-import only tests import this package
	"strings"
	"testing"

	"odradek/dev/testkit/script"
)

// Rewriting reports whether the -rewrite flag is set.
func Rewriting() bool { return script.Rewriting() }

// Check compares got with the contents of file. With -rewrite it writes got to the file instead.
func Check(t testing.TB, file, got string) {
	t.Helper()
	script.Check(t, file, got)
}

// Scripts runs a subtest for each file that matches pattern, such as testdata/*.txt. play executes
// the file's contents, and returns the script with the output of each step. The result is checked
// against the same file.
func Scripts(
	t *testing.T, pattern string, play func(t *testing.T, script string) string,
) {
	t.Helper()
	script.EachFile(t, pattern, func(t *testing.T, _, text string) string { return play(t, text) })
}

// Cases runs the cases in a golden file. Each has a title, a script and a result:
//
//	-- TITLE
//	SCRIPT
//	=> RESULT
//
// play executes a script and returns its result. Text before the first case is left unchanged.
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
