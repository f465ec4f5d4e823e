package script

import (
	"flag"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

var rewrite = flag.Bool("rewrite", false, "update the golden files; review the diff afterwards")

// Rewriting reports whether the test runs with -rewrite.
func Rewriting() bool { return *rewrite }

// EachFile runs a subtest for each file that matches pattern, and passes the text that run returns
// to Check. It fails if no file matches.
func EachFile(t *testing.T, pattern string, run func(t *testing.T, file, text string) string) {
	t.Helper()
	files, err := filepath.Glob(pattern)
	if err != nil || len(files) == 0 {
		t.Fatalf("%s matches no script: %v", pattern, err)
	}
	for _, file := range files {
		t.Run(strings.TrimSuffix(filepath.Base(file), ".txt"), func(t *testing.T) {
			text, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			Check(t, file, run(t, file, string(text)))
		})
	}
}

// Check compares got with the contents of file. With -rewrite it writes got to the file instead.
func Check(t testing.TB, file, got string) {
	t.Helper()
	if *rewrite {
		if err := os.WriteFile(file, []byte(got), 0o644); err != nil {
			t.Fatal(err)
		}
		return
	}
	raw, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	want := string(raw)
	if want == got {
		return
	}
	same := 0
	for same < min(len(want), len(got)) && want[same] == got[same] {
		same++
	}
	t.Errorf("%s:%d: first difference (-want +got; run with -rewrite to update):\n%s",
		file, 1+strings.Count(want[:same], "\n"), cmp.Diff(want, got))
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
		steps, _, _ := strings.Cut(rest, "=>")
		cases[i+1] = title + "\n" + steps + "=> " + play(title, steps) + "\n"
	}
	Check(t, file, strings.Join(cases, "\n-- "))
}
