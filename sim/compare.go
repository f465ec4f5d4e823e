package sim

import (
	"fmt"

	"odradek/sim/trace"
)

// Runner builds a world from a config, runs it and closes it. It must be deterministic.
type Runner func(c Config) *Report

// Difference describes where two runs of the same config diverge.
type Difference struct {
	// Window is the number of the first window of events that differ.
	Window int
	// One and Two hold each run's first differing line, preceded by some context.
	One, Two []string
}

// Error implements error.
func (d *Difference) Error() string {
	text := fmt.Sprintf("two runs of the same seed diverge in window %d (events %d to %d)",
		d.Window, d.Window*trace.Window, (d.Window+1)*trace.Window)
	for i := range max(len(d.One), len(d.Two)) {
		text += fmt.Sprintf("\n  run 1: %s\n  run 2: %s", lineAt(d.One, i), lineAt(d.Two, i))
	}
	return text
}

func lineAt(lines []string, i int) string {
	if i >= len(lines) {
		return "(no event)"
	}
	return lines[i]
}

// differenceTries limits the reruns used to capture a divergence in detail. Several may be needed,
// because a rerun can diverge at a different event.
const differenceTries = 8

// RunTwice runs a config twice. It returns the first run's report and, if the runs diverge, the
// first event at which they do.
func RunTwice(run Runner, c Config) (*Report, *Difference) {
	one, two := run(c), run(c)
	if one.Hash == two.Hash {
		return one, nil
	}
	best := &Difference{Window: FirstWindow(one.Checkpoints, two.Checkpoints)}
	for range differenceTries {
		c.WatchFrom = uint64(best.Window) * trace.Window
		c.WatchTo = c.WatchFrom + trace.Window
		one, two = run(c), run(c)
		if d := differ(one.Watched, two.Watched); d != nil {
			d.Window = best.Window
			return one, d
		}
		best.Window = FirstWindow(one.Checkpoints, two.Checkpoints)
	}
	return one, best
}

// FirstWindow returns the index of the first window in which two runs differ.
func FirstWindow(one, two []uint64) int {
	same := 0
	for same < len(one) && same < len(two) && one[same] == two[same] {
		same++
	}
	return same
}

// contextLines is how many equal lines before a difference are shown.
const contextLines = 3

func differ(one, two []string) *Difference {
	for i := range max(len(one), len(two)) {
		if lineAt(one, i) == lineAt(two, i) {
			continue
		}
		from := max(0, i-contextLines)
		return &Difference{
			One: one[min(from, len(one)):min(len(one), i+1)],
			Two: two[min(from, len(two)):min(len(two), i+1)],
		}
	}
	return nil
}
