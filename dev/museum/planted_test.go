package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"odradek/dev/testkit/suite"
)

// shellProgram returns an executable that runs a script.
func shellProgram(t *testing.T, script string) string {
	binary := filepath.Join(t.TempDir(), "program")
	suite.NoError(t, os.WriteFile(binary, []byte("#!/bin/sh\n"+script), 0o755))
	return binary
}

func TestEachBaselineRunsOnce(t *testing.T) {
	const program = `read -r request
echo "$request" >> "$0.log"
echo '{"verdict":"pass"}'
`
	binary := shellProgram(t, program)
	m := &museum{shared: &build{binary: binary}}
	for _, seed := range []uint64{1, 2, 1} {
		for _, runs := range []runKind{{1, "a", "", "I-One"}, {1, "a", "", ""}, {3, "a", "", ""},
			{1, "b", "", ""}, {1, "a", "failover", ""}} {
			if result, err := m.baseline(seed, runs); err != nil || result.Verdict != "pass" {
				t.Fatalf("got %+v, %v", result, err)
			}
		}
	}
	log, err := os.ReadFile(binary + ".log")
	if err != nil || strings.Count(string(log), "\n") != 8 || strings.Contains(string(log), "I-One") {
		t.Errorf("want 8 runs with all rules, got %v and\n%s", err, log)
	}
}

func TestCachedSeedThatAlwaysFailsIsReportedAndReplaced(t *testing.T) {
	shared := &build{binary: shellProgram(t, `read -r request; echo '{"verdict":"fail"}'`)}
	m := &museum{known: true, shared: shared, cache: &seedCache{seeds: map[string][]uint64{"a": {1}}}}
	hit, err := m.tryKnown(&bug{name: "a", build: shared, number: 1})
	suite.NoError(t, err)
	if hit || !m.failed.Load() {
		t.Errorf("got hit %v and failed %v", hit, m.failed.Load())
	}
}

func TestOnlyACrashOfTheProgramItselfIsADetection(t *testing.T) {
	for script, want := range map[string]bool{
		"echo 'fatal error: stack overflow' >&2; exit 2": true,
		"kill -9 $$": false,
	} {
		binary := shellProgram(t, "read -r request\n"+script)
		result, err := runOnce(binary, 1, 1, defaultRun())
		if got := err == nil && defaultRun().detects(result); got != want {
			t.Errorf("%s: got %+v, %v", script, result, err)
		}
	}
}
