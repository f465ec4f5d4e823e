package main

import (
	"os"
	"regexp"
	"testing"
	"testing/fstest"
	"time"

	"odradek/dev/testkit/suite"
)

const example = `package p

import ("os"; "testing")

//soak:exhaustive
func TestPasses(t *testing.T) {}

//soak:random
func TestFailsAtFullSize(t *testing.T) {
	if os.Getenv("LONG_TESTS") == "true" { t.Fail() }
}

func TestUnmarked(t *testing.T) { t.Fail() }
`

func TestFailureNamesItsReplay(t *testing.T) {
	t.Chdir(t.TempDir())
	suite.NoError(t, os.CopyFS(".", fstest.MapFS{
		"go.mod":      {Data: []byte("module example\n")},
		"p/p_test.go": {Data: []byte(example)},
	}))
	err := run(t.Context(), options{time: time.Hour, jobs: 2}, []string{"./..."})
	want := regexp.MustCompile(`^TestFailsAtFullSize failed: LONG_TESTS=true RAPID_SEED=\d+ .* ./p$`)
	if err == nil || !want.MatchString(err.Error()) {
		t.Errorf("got %v", err)
	}
}

func TestFlagAfterPackagesIsRejected(t *testing.T) {
	err := run(t.Context(), options{}, []string{".", "--time", "1m"})
	if err == nil || err.Error() != "put --time before the packages" {
		t.Errorf("got %v", err)
	}
}
