package main

import (
	"encoding/json"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func write(t *testing.T, name, text string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(name, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
}

// enterEmptyDir runs the test in an empty directory, or skips it if the program is missing.
func enterEmptyDir(t *testing.T, program string) {
	if _, err := exec.LookPath(program); err != nil {
		t.Skip(err)
	}
	t.Setenv("MAKEFLAGS", "")
	t.Chdir(t.TempDir())
}

// newTier returns a tier in which a target fails if the file NAME.broken exists.
func newTier(t *testing.T) options {
	enterEmptyDir(t, "make")
	write(t, "Makefile", "binary a b c:\n\t@test ! -e $@.broken\nhang:\n\t@sleep 600\n")
	return options{dir: "logs/ci", foreground: "a b", background: "c", timeout: time.Hour, json: true}
}

func expectRun(t *testing.T, o options, success bool, want string) {
	t.Helper()
	var out strings.Builder
	err := run(t.Context(), o, &out, io.Discard)
	if (err == nil) != success {
		t.Errorf("got error %v, want success: %v", err, success)
	}
	var targets []target
	if err := json.Unmarshal([]byte(out.String()), &targets); err != nil {
		t.Fatal(err)
	}
	var results []string
	for _, target := range targets {
		result := target.Name + " " + string(target.Status)
		if target.Earlier {
			result += " earlier"
		}
		results = append(results, result)
	}
	if got := strings.Join(results, ", "); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestRunContinuesAfterAFailureAndRerunsIt(t *testing.T) {
	o := newTier(t)
	write(t, "a.broken", "")
	expectRun(t, o, false, "a failed, b passed, c passed")

	partial := o
	partial.only = "b"
	expectRun(t, partial, true, "a failed earlier, b passed, c passed earlier")

	o.failed = true
	expectRun(t, o, false, "a failed, b passed earlier, c passed earlier")
	if err := os.Remove("a.broken"); err != nil {
		t.Fatal(err)
	}
	expectRun(t, o, true, "a passed, b passed earlier, c passed earlier")
	if err := run(t.Context(), o, io.Discard, io.Discard); err == nil {
		t.Error("a rerun of no target succeeded")
	}
}

func TestEarlierResultsAreDiscardedBeforeTheBuild(t *testing.T) {
	o := newTier(t)
	write(t, "Makefile", "binary:\n\t@! grep -s passed logs/ci/results.json\na b c:\n")
	for range 2 {
		expectRun(t, o, true, "a passed, b passed, c passed")
	}
}

func TestBrokenBuildDiscardsEarlierResults(t *testing.T) {
	o := newTier(t)
	expectRun(t, o, true, "a passed, b passed, c passed")
	write(t, "binary.broken", "")
	expectRun(t, o, false, "a not run, b not run, c not run")
	o.failed = true
	expectRun(t, o, false, "a not run, b not run, c not run")
}

func TestHungTargetTimesOut(t *testing.T) {
	newTier(t)
	r := &runner{dir: ".", timeout: time.Second, out: io.Discard}
	hang := &target{Name: "hang"}
	if err := r.runTarget(t.Context(), hang); err != nil || hang.Status != timedOut {
		t.Errorf("got %q, %v", hang.Status, err)
	}
}

func TestTimeOfTheBackgroundCountsAfterTheForeground(t *testing.T) {
	for background, want := range map[bool]time.Duration{false: time.Hour, true: 4 * time.Hour} {
		synctest.Test(t, func(t *testing.T) {
			r := &runner{timeout: time.Hour, foregroundEnded: make(chan struct{})}
			time.AfterFunc(3*time.Hour, func() { close(r.foregroundEnded) })
			start := time.Now()
			expired := r.awaitTimeout(t.Context(), &target{Background: background})
			if !expired || time.Since(start) != want {
				t.Errorf("background %v: got %v after %v, want true after %v", background, expired,
					time.Since(start), want)
			}
		})
	}
}

func TestUnknownTargetIsRejected(t *testing.T) {
	o := newTier(t)
	o.only = "a,d"
	err := run(t.Context(), o, io.Discard, io.Discard)
	if err == nil || !strings.Contains(err.Error(), `unknown target "d"`) {
		t.Errorf("got %v", err)
	}
}

func TestTableShowsBudgets(t *testing.T) {
	targets, err := plan(options{foreground: "a b", background: "c", budgets: "a=1 c=2"})
	if err != nil {
		t.Fatal(err)
	}
	for _, target := range targets {
		target.Status = passed
		target.CPUSeconds = 90
	}
	var out strings.Builder
	if err := printTable(&out, targets, time.Minute); err != nil {
		t.Fatal(err)
	}
	const want = "TARGET RESULT TIME CPU BUDGET a passed 0:00 1:30 1:00 exceeded b passed 0:00 1:30 " +
		"c passed 0:00 1:30 2:00 this run 1:00 4:30 3:00 exceeded"
	if got := strings.Join(strings.Fields(out.String()), " "); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
