package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestApplyPatch(t *testing.T) {
	const source = "a := 1 // one\n\n// Add b.\nb   := 2\nf()\nc := 3\nf()\n"
	for _, c := range []struct{ name, hunks, want, err string }{
		{name: "comments, alignment and line numbers are ignored",
			hunks: "@@ -70,3 +70,3 @@\n a := 1\n // Outdated.\n-b := 2 // two\n+b := 0\n",
			want:  "a := 1 // one\n\n// Add b.\nb := 0\nf()\nc := 3\nf()\n"},
		{name: "an insertion and a deletion",
			hunks: "@@\n+g()\n a := 1\n@@\n c := 3\n-f()\n",
			want:  "g()\na := 1 // one\n\n// Add b.\nb   := 2\nf()\nc := 3\n"},
		{name: "changed code", hunks: "@@\n-b := 22\n", err: "hunk 1 of x.go: its code is not in"},
		{name: "code that is not adjacent", hunks: "@@\n a := 1\n-c := 3\n", err: "is not in the file"},
		{name: "ambiguous code", hunks: "@@\n-f()\n", err: "occurs 2 times"},
		{name: "CRLF", hunks: "@@\r\n-c := 3\r\n+c := 4\r\n", want: strings.Replace(source, "3", "4", 1)},
		{name: "only a comment", hunks: "@@\n+// New.\n c := 3\n", err: "changes no code"},
		{name: "a new file", hunks: "--- /dev/null\n+++ b/y.go\n@@\n+f()\n", err: "cannot create"},
		{name: "no context", hunks: "@@\n+f()\n", err: "add lines of context"},
	} {
		t.Run(c.name, func(t *testing.T) {
			files, err := applyPatch("# A bug.\n--- a/x.go\n+++ b/x.go\n"+c.hunks,
				func(string) ([]byte, error) { return []byte(source), nil })
			if (err != nil) != (c.err != "") || err != nil && !strings.Contains(err.Error(), c.err) {
				t.Fatalf("got error %v, want %q", err, c.err)
			}
			if got := string(files["x.go"]); got != c.want {
				t.Errorf("got\n%swant\n%s", got, c.want)
			}
		})
	}
}

func TestNumberSelectsOneBug(t *testing.T) {
	t.Chdir("../..")
	bugs, err := selectPatches(os.DirFS("."), []string{"10"})
	if err != nil || len(bugs) != 1 {
		t.Errorf("got %d bugs and error %v, want bug 10 without 100 to 109", len(bugs), err)
	}
	if _, err := selectPatches(os.DirFS("."), []string{"10", ""}); err == nil {
		t.Error("an empty item selected all bugs")
	}
}

// Every planted bug applies, also after a comment has been added to each line of the sources.
func TestPlantedBugsApply(t *testing.T) {
	t.Chdir("../..")
	found, _ := filepath.Glob(breaksDir + "/*.patch")
	unfound, _ := filepath.Glob(breaksDir + "/unfound/*.patch")
	if len(found) == 0 || len(unfound) == 0 {
		t.Fatalf("no patches in %s", breaksDir)
	}
	commented := func(name string) ([]byte, error) {
		source, err := os.ReadFile(name)
		return []byte(strings.ReplaceAll(string(source), "\n", " // new\n// new\n")), err
	}
	for _, name := range append(found, unfound...) {
		patch, err := os.ReadFile(name)
		if err == nil {
			_, err = applyPatch(string(patch), commented)
		}
		if err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}
