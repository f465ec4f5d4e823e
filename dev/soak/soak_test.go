package main

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"odradek/dev/testkit/suite"
)

func TestRepositoryHasOnlyValidDirectives(t *testing.T) {
	t.Chdir("../..")
	tests, err := Find(t.Context(), "./...")
	suite.NoError(t, err)
	for _, dir := range []string{"controller/raft", "broker/internal/api/transactions", "core/log"} {
		if !slices.Contains(Dirs(tests), dir) {
			t.Errorf("%s has no soak test", dir)
		}
	}
}

func TestDirectives(t *testing.T) {
	t.Chdir(t.TempDir())
	for source, want := range map[string][]Test{
		"// Text.\n//soak:random\nfunc TestA() {}\nfunc TestB() {}": {{".", "TestA", false}},
		"//soak:exhaustive\nfunc TestA() {}":                        {{".", "TestA", true}},
		"//soak:randm\nfunc TestA() {}":                             nil,
		"//soak:random\n\nfunc TestA() {}":                          nil,
		"//soak:random\nfunc helper() {}":                           nil,
	} {
		suite.NoError(t, os.WriteFile("a_test.go", []byte("package a\n"+source), 0o644))
		got, err := findInFile("a_test.go")
		if !slices.Equal(got, want) || (err != nil) != (want == nil) {
			t.Errorf("%q: got %v, %v", source, got, err)
		}
	}
}

func TestScheduleSharesCPUTime(t *testing.T) {
	s := NewSchedule([]Test{{Name: "slow"}, {Name: "fast"}, {Name: "broken"},
		{Name: "all", Exhaustive: true}}, 1)
	results := map[string]Result{"slow": {CPU: 3}, "fast": {CPU: 1}, "broken": {Failed: true},
		"all": {CPU: 1}}
	var names []string
	seeds := map[uint64]bool{}
	for range 9 {
		round, _ := s.Next()
		if round.Long != slices.Contains(names, round.Name) {
			t.Errorf("after %v, %+v has the wrong size", names, round)
		}
		if !round.Exhaustive && seeds[round.Seed] {
			t.Errorf("%+v repeats a seed", round)
		}
		seeds[round.Seed] = true
		names = append(names, round.Name)
		s.Record(round, results[round.Name])
	}
	if got := strings.Join(names, " "); got != "slow fast broken all fast all fast slow fast" {
		t.Errorf("got %s", got)
	}
}

func TestOnlyATestsOwnExitIsAFailure(t *testing.T) {
	t.Setenv("ENUMERATE_CASE", "1:1")
	for _, c := range []struct {
		script         string
		failed, errors bool
	}{
		{script: `test "$RAPID_SEED $LONG_TESTS $ENUMERATE_CASE" = "7 true "`},
		{script: "exit 1", failed: true},
		{script: "kill -9 $$", errors: true},
	} {
		binary := filepath.Join(t.TempDir(), "test")
		suite.NoError(t, os.WriteFile(binary, []byte("#!/bin/sh\n"+c.script), 0o755))
		result, err := Round{Test: Test{Dir: "."}, Seed: 7, Long: true}.run(t.Context(), binary)
		if result.Failed != c.failed || (err != nil) != c.errors {
			t.Errorf("%s: got %+v, %v", c.script, result, err)
		}
	}
}
