package main

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"odradek/dev/internal/soak"
	"odradek/dev/testkit/suite"
)

// shellProgram returns an executable that runs a script.
func shellProgram(t *testing.T, script string) string {
	binary := filepath.Join(t.TempDir(), "program")
	suite.NoError(t, os.WriteFile(binary, []byte("#!/bin/sh\n"+script), 0o755))
	return binary
}

func TestGenericSearchCountsOnlyFailuresThatNeedTheBug(t *testing.T) {
	// TestBroken always fails, and TestSearch with bug 1. Seeds find 2 in time, and 3 too late.
	tests := shellProgram(t, `case "$* $ODRADEK_PLANTED_BUG" in *Broken*|*" 1") exit 1; esac`)
	seeds := shellProgram(t, `while read -r request; do case "$request" in
*"[2]"*) echo '{"verdict":"fail"}';;
*"[3]"*) echo '{"verdict":"fail","cpu_ms":61000}';;
*) echo '{"verdict":"pass","cpu_ms":30000}';;
esac; done`)
	g := &genericSearch{budget: time.Minute, jobs: 1,
		shared: &build{binary: seeds, testBinaries: map[string]string{".": tests}},
		linked: map[string][]string{".": {"odradek/p"}},
		tests: []soak.Test{{Dir: ".", Name: "TestBroken"},
			{Dir: ".", Name: "TestSearch", Exhaustive: true}}}
	outdated := &bug{problem: errors.New("the patch does not apply")}
	for number, want := range map[int]int64{1: 1, 2: 1, 3: 0, 4: 0} {
		b := &bug{build: g.shared, number: number, files: map[string][]byte{"p/p.go": nil}}
		found, err := g.searchAll([]*bug{outdated, b})
		if found != want || !errors.Is(err, outdated.problem) {
			t.Errorf("bug %d: got %d, %v", number, found, err)
		}
	}
}

func TestGenericSearchRejectsSavedFailures(t *testing.T) {
	tests := []soak.Test{{Dir: t.TempDir()}}
	suite.NoError(t, rejectSavedFailures(tests))
	suite.NoError(t, os.MkdirAll(filepath.Join(tests[0].Dir, "testdata/rapid/TestIt"), 0o755))
	if rejectSavedFailures(tests) == nil {
		t.Error("a saved failure was accepted")
	}
}

func TestFirstMessage(t *testing.T) {
	const enumerated = `
        a_test.go:6: [rapid] OK, passed 100 tests
        a_test.go:6: case 1 failed; choices (* marks a deviation):
               0 * crash
            lost`
	for output, want := range map[string]string{
		"--- FAIL: TestIt\n    a_test.go:3: lost": "a_test.go:3: lost",
		enumerated:                             "a_test.go:6: case 1 failed; lost",
		"panic: test timed out\n\ngoroutine 1": "panic: test timed out",
	} {
		if got := firstMessage([]byte(output)); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
