package sim

import (
	"maps"
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// fakeRunner imitates the seeds program. Seeds after 3 crash it.
const fakeRunner = `#!/bin/sh
while read -r request; do
	case $request in
	*'"seed":1,'*) echo '{"seed":1,"verdict":"pass","branches":[0]}';;
	*'"seed":2,'*) echo '{"seed":2,"verdict":"fail","reason":"lost","branches":[0]}';;
	*'"seed":3,'*) echo '{"seed":3,"verdict":"undecided","reason":"open"}';;
	*) printf 'fatal error\nits stack\n' >&2; exit 2;;
	esac
done
`

func TestMeasure(t *testing.T) {
	source, err := sourceOf(sampleHandler, "")
	if err != nil {
		t.Fatal(err)
	}
	runner := filepath.Join(t.TempDir(), "runner")
	if err := os.WriteFile(runner, []byte(fakeRunner), 0o755); err != nil {
		t.Fatal(err)
	}
	failed := map[uint64]bool{}
	m := &reachMeasurement{Source: source, Runner: runner, First: 1, Last: 3, Jobs: 2,
		Done: func(_ reachCampaign, run reachRun) { failed[run.Seed] = run.Failure != "" }}
	tally, err := m.Measure(t.Context(), reachCampaign{"a", 1})
	if err != nil || tally.Runs != 3 || tally.Failed != 2 {
		t.Fatalf("got %d runs, %d failed, error %v", tally.Runs, tally.Failed, err)
	}
	if hits := tally.Reached[source.Branches[0].ID]; hits != 2 {
		t.Errorf("%d runs reached the branch, want 2", hits)
	}
	if !maps.Equal(failed, map[uint64]bool{1: false, 2: true, 3: true}) {
		t.Errorf("failed seeds: %v", failed)
	}

	m.Last = math.MaxUint64
	_, err = m.Measure(t.Context(), reachCampaign{"a", 1})
	if err == nil || !strings.Contains(err.Error(), "its stack") {
		t.Errorf("a crash ends the measurement with %v", err)
	}
}
