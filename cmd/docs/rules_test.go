package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// rulesPageOf generates the page for a repository whose only checker has the given code.
func rulesPageOf(t *testing.T, code string) (string, error) {
	t.Helper()
	root := t.TempDir()
	for _, dir := range checkerDirs {
		if err := os.MkdirAll(filepath.Join(root, dir), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	path := filepath.Join(root, "sim", "check.go")
	if err := os.WriteFile(path, []byte("package sim\n"+code), 0o644); err != nil {
		t.Fatal(err)
	}
	return rulesPage(root)
}

func TestRulesPageJoinsSentencesAndComments(t *testing.T) {
	page, err := rulesPageOf(t, `
// Rule D-OneCopy: Each replica is in
// one directory.
// Exemption from I-Idle: New partitions are skipped.
//
// This paragraph is not part of it.
const ruleOneCopy = "D-OneCopy"

// Rule world-heals: Only this comment shows that the literal is a rule.
const Heals = "world-heals"

// Rule I-Idle: So do sessions.
func check() {
	c.violation("I-Idle", "Sweeps skip only " + "idle partitions.", "node %d", id)
	c.violation("I-Idle", "Sweeps skip only idle partitions.")
	c.Violation("halt-has-cause", "A halt needs a fault.")
}`)
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{
		"| [`D-OneCopy`](../../sim/check.go) | Each replica is in one directory. |\n",
		"| [`I-Idle`](../../sim/check.go) | Sweeps skip only idle partitions. So do sessions. |\n" +
			"\nExemptions:\n\n- `I-Idle`: New partitions are skipped.\n\n## Causes\n",
		"| [`world-heals`](../../sim/check.go) | Only this comment shows",
		"| [`halt-has-cause`](../../sim/check.go) | A halt needs a fault. |\n",
	} {
		if !strings.Contains(page, want) {
			t.Errorf("the page lacks %q:\n%s", want, page)
		}
	}
}

func TestRulesPageRejectsIncompleteRules(t *testing.T) {
	const undescribed = "has no description"
	for code, want := range map[string]string{
		`var b = Blocker{"IL-New", "it is stuck"}`:       undescribed,
		`const ruleNew = "new-rule"`:                     undescribed,
		`var r = rule{"new-rule", expected}`:             undescribed,
		`var f = Failure{Rule: "new-rule"}`:              undescribed,
		`func f() { r.Violation("new-rule", expected) }`: undescribed,
		`// Rule I-Gone: It was removed.`:                "which no check names",
		`// Exemption from I-Gone: It was removed.`:      "which no check names",
		`var r = rule{"Z-New", "It has a new prefix."}`:  "has no subject",
	} {
		if _, err := rulesPageOf(t, code); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", code, err, want)
		}
	}
}
