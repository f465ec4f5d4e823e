package sim_test

import (
	"slices"
	"testing"
	"time"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/sim"
	"odradek/sim/fault"
)

// runTicker runs a node that takes one turn per millisecond, with a transition in every tenth. It
// returns the number of turns of the first process, and fails if that process exits after 23.
func runTicker(c sim.Config) (report *sim.Report, turns int) {
	w := sim.New(c)
	var n *sim.Node
	n = w.AddNode("ticker", 1, func(world *env.World) {
		world.Loop.Spawn("tick", func(t *task.Task) {
			for n.Incarnations() == 1 {
				t.Sleep(time.Millisecond)
				w.Plan().Draw(fault.Operation, n.Index())
				if turns++; turns%10 == 0 {
					n.Passes("tenth")
				}
			}
		})
	})
	w.Unleash(n)
	w.Plan().Suspend(fault.Everything())
	if w.RunFor(50*time.Millisecond + time.Millisecond/2); turns == 23 {
		w.Fail("ticker", "stopped at the worst moment")
	}
	return w.Close(), turns
}

const tickerBranchAt = kafka.Instant(15*time.Millisecond + time.Millisecond/2)

func tickerConfig(allowed fault.Kind, event *sim.SecondEvent) sim.Config {
	return sim.Config{Seed: 1, Faults: fault.Set(0).With(allowed),
		Branches: []sim.Branch{{At: tickerBranchAt, Seed: 7, Event: event}}}
}

func TestABranchChangesOnlyWhatFollows(t *testing.T) {
	parent, _ := runTicker(sim.Config{Seed: 1})
	child, _ := runTicker(tickerConfig(fault.NodeKill, nil))
	if len(parent.Decisions) != 50 || len(child.Decisions) != 50 {
		t.Fatalf("%d and %d decisions, want 50", len(parent.Decisions), len(child.Decisions))
	}
	for i, d := range parent.Decisions {
		if same := d == child.Decisions[i]; same != (d.At < tickerBranchAt) {
			t.Errorf("the parent decides %v, and the branch %v", d, child.Decisions[i])
		}
	}
}

func TestASecondEventFollowsItsTransition(t *testing.T) {
	for _, c := range []struct {
		name    string
		allowed fault.Kind
		event   sim.SecondEvent
		turns   int
	}{
		{"at once", fault.NodeKill, sim.SecondEvent{After: "tenth", Effect: "kill"}, 20},
		{"later", fault.NodeKill, sim.SecondEvent{After: "tenth", Effect: "kill", Step: 4}, 24},
		{"another transition", fault.NodeKill, sim.SecondEvent{After: "ninth", Effect: "kill"}, 50},
		{"another node", fault.NodeKill, sim.SecondEvent{After: "tenth", Effect: "kill", Node: 1}, 50},
		{"not allowed", fault.NodePause, sim.SecondEvent{After: "tenth", Effect: "kill"}, 50},
		{"no peer", fault.NodeKill, sim.SecondEvent{After: "tenth", Effect: "kill-peer"}, 50},
		{"pause", fault.NodePause,
			sim.SecondEvent{After: "tenth", Effect: "pause", Lasts: 11 * time.Millisecond}, 40},
	} {
		report, turns := runTicker(tickerConfig(c.allowed, &c.event))
		if turns != c.turns || report.Failure != nil {
			t.Errorf("%s: %d turns, want %d; failure: %v", c.name, turns, c.turns, report.Failure)
		}
	}
}

func TestASecondEventShrinks(t *testing.T) {
	run := func(c sim.Config) *sim.Report {
		report, _ := runTicker(c)
		return report
	}
	c := tickerConfig(fault.NodeKill, &sim.SecondEvent{After: "tenth", Effect: "kill", Step: 3})
	failed := run(c)
	if failed.Failure == nil {
		t.Fatal("the run passes")
	}
	shrunk := sim.Shrink(run, c, failed, 100, func() bool { return true })
	if len(shrunk.Decisions) != 1 || shrunk.Decisions[0].Kind != fault.NodeAfterTransition {
		t.Fatalf("%v", shrunk)
	}
	if c.Replay = shrunk.Decisions; run(c).Failure == nil {
		t.Error("the shrunk run passes")
	}
	if c.Replay = slices.Delete(c.Replay, 0, 1); run(c).Failure != nil {
		t.Error("the run fails without its second event")
	}
}
