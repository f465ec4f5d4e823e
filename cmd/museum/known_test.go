package main

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"odradek/cmd/internal/seedrun"
)

func TestWriteSeed(t *testing.T) {
	name := filepath.Join(t.TempDir(), "seeds.txt")
	err := errors.Join(os.WriteFile(name, []byte("# note\n1-ab 5-6\n1-a 2-2\n"), 0o644),
		writeSeed(name, "1-a", 9), writeSeed(name, "2-c", 3))
	text, errRead := os.ReadFile(name)
	if err != nil || errRead != nil || string(text) != "# note\n1-ab 5-6\n1-a 9-9\n2-c 3-3\n" {
		t.Fatalf("%q: %v, %v", text, err, errRead)
	}
	seeds, err := readSeeds(name)
	if err != nil || len(seeds) != 3 || seeds["1-ab"] != (seedRange{5, 6}) {
		t.Errorf("%v, %v", seeds, err)
	}
}

func TestOnlyListedRulesDetectABug(t *testing.T) {
	runs, err := parseRunKind("# A bug.\n# nodes: 3\n# rules: I-One, I-Two\n--- a/x.go\n")
	if err != nil {
		t.Fatal(err)
	}
	for rule, want := range map[string]bool{"I-One": true, "I-Two": true, "I-On": false, "": false} {
		failed := seedrun.Result{Verdict: "fail", Rule: rule}
		if runs.detects(failed) != want || !runs.withAllRules().detects(failed) {
			t.Errorf("a failure by %q: found is not %v", rule, want)
		}
	}
}
