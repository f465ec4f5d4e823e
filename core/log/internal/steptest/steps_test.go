package steptest

import (
	"runtime/debug"
	"testing"

	"odradek/core/log"
	"odradek/dev/testkit/enumerate"
	"odradek/dev/testkit/suite"
)

// setup is the configuration of a case.
type setup struct {
	policy log.FlushPolicy
	// filesMax limits the open files, unless it is 0.
	filesMax int
	// bypasses makes every batch bypass the journal.
	bypasses bool
	// defers creates logs with log.CreateDeferred.
	defers bool
	// faults and rivals select the deviations.
	faults, rivals bool
}

//soak:exhaustive
func TestDurableLogFailsAtEachStep(t *testing.T) {
	enumerateActions(t, setup{policy: log.Durable, faults: true})
}

//soak:exhaustive
func TestDurableLogIsOvertakenAtEachStep(t *testing.T) {
	enumerateActions(t, setup{policy: log.Durable, filesMax: 2, defers: true, rivals: true})
}

//soak:exhaustive
func TestBackgroundLogFailsAtEachStep(t *testing.T) {
	enumerateActions(t, setup{policy: log.Background, filesMax: 2, defers: true, faults: true})
}

//soak:exhaustive
func TestBackgroundLogIsOvertakenAtEachStep(t *testing.T) {
	enumerateActions(t, setup{policy: log.Background, rivals: true})
}

func enumerateActions(t *testing.T, s setup) {
	defer debug.SetGCPercent(debug.SetGCPercent(gcPercent))
	for _, a := range actions() {
		t.Run(a.name, func(t *testing.T) {
			enumerate.Run(t, enumerate.Bounds{Deviations: 1}, func(c *enumerate.Case) {
				w := newWorld(c, s)
				w.injector.OneIn = suite.Size(29, 1)
				w.perform(a)
				w.finish()
			})
		})
	}
}

// Several actions in a row, with several deviations, in any setup.
//
//soak:random
func TestLogSurvivesRandomDeviations(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(gcPercent))
	all := actions()
	enumerate.Random(t, enumerate.Bounds{Deviations: 5, Depth: 400}, func(c *enumerate.Case) {
		w := newWorld(c, setup{
			policy:   log.FlushPolicy(c.Any("durable", "background")),
			filesMax: 2 * c.Any("no file limit", "2 files", "4 files"),
			bypasses: c.Any("journaled batches", "bypassing batches") == 1,
			defers:   c.Any("immediate creation", "deferred creation") == 1,
			faults:   true,
			rivals:   true,
		})
		var chosen [6]action
		for i := range chosen {
			chosen[i] = all[c.Pick(len(all), len(all), func(int) string { return "" })]
		}
		for _, a := range chosen {
			w.perform(a)
		}
		w.finish()
	})
}

// gcPercent suits cases that allocate much and keep nothing.
const gcPercent = 800
