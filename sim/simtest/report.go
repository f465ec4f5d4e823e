package simtest

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"os"
	"regexp"
	"runtime/debug"
	"strings"
	"testing"

	"odradek/sim/apprun"
)

// report writes the timeline of a run that did not pass, and returns the message for it.
func (s *search) report(o *outcome) string {
	lines := []string{"simtest: " + o.Summary(), o.Err.Error()}
	if o.replay != "" {
		lines = append(lines, o.replay)
	}
	lines = append(lines, "timeline: "+s.timeline(o), "rerun: "+rerunCommand(s.t, o.Report.Seed))
	if o.Verdict != apprun.Inconclusive && !isSeeded() {
		lines = append(lines, "A rerun can differ. For exact replay and shrinking, replace `go test` "+
			"with `"+seededCommand+"`.")
	}
	return strings.Join(lines, "\n")
}

// timeline returns the path of a file that outlasts the test, or the reason why there is none.
func (s *search) timeline(o *outcome) string {
	if !s.record {
		return "none; use Run instead of Find to write it"
	}
	dir := os.TempDir()
	if f := flag.Lookup("test.artifacts"); f != nil && f.Value.String() == "true" {
		dir = s.t.ArtifactDir()
	}
	file, err := os.CreateTemp(dir, fmt.Sprintf("simtest-seed-%d-*.html", o.Report.Seed))
	if err == nil {
		err = errors.Join(o.WriteTimeline(file), file.Close())
	}
	if err != nil {
		return "not written: " + err.Error()
	}
	return file.Name()
}

// rerunCommand returns the shell command that runs one seed of a test.
func rerunCommand(t *testing.T, seed uint64) string {
	command := "go test"
	if isSeeded() {
		command = seededCommand
	}
	if info, ok := debug.ReadBuildInfo(); ok {
		for _, setting := range info.Settings {
			if setting.Key == "-tags" {
				command += " -tags " + setting.Value
			}
		}
	}
	pattern := "^" + strings.ReplaceAll(regexp.QuoteMeta(t.Name()), "/", "$/^") + "$"
	dir, _ := os.Getwd() // go test runs in the package's directory
	return fmt.Sprintf("%s=%d %s -count 1 -run %s %s", seedVariable, seed, command, quote(pattern),
		quote(cmp.Or(dir, ".")))
}

func quote(word string) string { return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'" }
