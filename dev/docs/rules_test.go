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
// Limit of I-Idle: New partitions are skipped.
//
// This paragraph is not part of it.
const ruleOneCopy = "D-OneCopy"

// Rule world-heals: Only this comment shows that the literal is a rule.
const Heals = "world-heals"

// Exemption from I-Idle: A sweep may be late.
var lateSweep = exempt.New("late-sweep")

// Rule I-Idle: So do sessions.
func check() {
	lateSweep.Excuses(world, true)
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
			"\nExemptions:\n\n- `late-sweep`, from `I-Idle`: A sweep may be late.\n" +
			"\nLimits:\n\n- `I-Idle`: New partitions are skipped.\n\n## Causes\n",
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
		`// Limit of I-Gone: It was removed.`:            "which no check names",
		`var r = rule{"Z-New", "It has a new prefix."}`:  "has no subject",
	} {
		if _, err := rulesPageOf(t, code); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", code, err, want)
		}
	}
}

func TestRulesPageKeepsExemptionsAndTheirCommentsInStep(t *testing.T) {
	const (
		rule     = "var r = rule{\"I-Idle\", \"Sweeps skip only idle partitions.\"}\n"
		comment  = "// Exemption from I-Idle: A sweep may be late.\n"
		variable = "var late = exempt.New(\"late\")\n"
		use      = "var _ = late.Excuses(world, true)\n"
	)
	for code, want := range map[string]string{
		comment + use:                           "has no name",
		variable + use:                          "has no comment",
		comment + variable:                      "is never consulted",
		comment + variable + comment + variable: "is declared twice",
	} {
		if _, err := rulesPageOf(t, rule+code); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", code, err, want)
		}
	}
}
