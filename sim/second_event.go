package sim

import (
	"fmt"
	"slices"
	"time"

	"odradek/sim/chance"
	"odradek/sim/fault"
	"odradek/sim/internal/schedule"
)

// SecondEvent is a fault at an exact step after a state transition. Many faulty steps are harmless
// unless such an event follows in time. It is recorded as a fault.NodeAfterTransition decision, so
// Shrink can remove it like any other.
type SecondEvent struct {
	// After names the transition, as passed to Node.Passes. The event follows its first occurrence
	// on the node with the index Node, at or after Branch.At.
	After string `json:"after"`
	Node  int    `json:"node"`
	// Effect is the name of one of Effects.
	Effect string `json:"effect"`
	// Step is the number of steps that the node completes in between. A step is a turn of one of its
	// event loops, or a disk operation if the effect is InIO.
	Step int `json:"step"`
	// Lasts is how long the node stays down, paused or isolated, if the effect has a duration.
	Lasts time.Duration `json:"lasts"`
}

// injection is a SecondEvent in progress.
type injection struct {
	SecondEvent
	effect *effect
	*pendingCrash
	pick chance.Stream
	// node made the transition, on shard. The shard is nil if none was running.
	node  *Node
	shard *shard
}

// await arms a second event. It has no effect outside the fault phase.
func (w *World) await(e SecondEvent) {
	if w.nemesis == nil {
		return
	}
	// Without the effects of a crash, a power loss would lose nothing.
	losses := w.config.Faults &
		fault.Set(0).With(fault.DiskLostPages, fault.DiskLostEntries, fault.DiskTornThrough)
	w.plan.Force(losses.With(fault.NodeAfterTransition))
	value, happens := w.plan.Draw(fault.NodeAfterTransition, fault.World)
	w.plan.Force(losses)
	if !happens {
		return
	}
	pending := &pendingCrash{kind: fault.NodeAfterTransition}
	w.pendingCrashes = append(w.pendingCrashes, pending)
	i := slices.IndexFunc(effects[:], func(one effect) bool { return one.Name == e.Effect })
	if i >= 0 && effects[i].appliesTo(w) {
		w.awaited = &injection{SecondEvent: e, effect: &effects[i], pendingCrash: pending,
			pick: chance.New(value, "second event")}
	}
}

// Passes reports that the node's program has made a transition that a SecondEvent may be waiting
// for. Unlike Transition, it has no effect on a run without one.
func (n *Node) Passes(transition string) {
	in := n.world.awaited
	if in == nil || in.Node != n.index || in.After != transition || in.over || !n.Up() || n.Doomed() {
		return
	}
	n.world.awaited, in.node = nil, n
	in.where = fmt.Sprintf(" at step %d after %q on %s", in.Step, in.After, n.name)
	shards := n.process.shards
	if i := slices.IndexFunc(shards, func(s *shard) bool { return s.lane.Running() }); i >= 0 {
		in.shard = shards[i]
	}
	if in.effect.aim != nil {
		in.effect.aim(in)
		return
	}
	// The turn of the transition itself is not a step.
	left := in.Step
	if in.shard != nil {
		left++
	}
	if left == 0 {
		in.fireSoon()
		return
	}
	for _, s := range shards {
		s.lane.AfterTurn = append(s.lane.AfterTurn, func() {
			if left--; left == 0 {
				in.fireSoon()
			}
		})
	}
}

// fireSoon applies the effect as soon as no shard is running.
func (in *injection) fireSoon() {
	w := in.node.world
	w.later(0, schedule.Fault, func() {
		if in.over {
			return
		}
		in.over = true
		defer w.directed().Mute()()
		fired := in.node.Up() && in.effect.apply(in)
		if w.plan.Settle(in.kind, fired); fired {
			w.alarm(in.node.name, in.kind.String(), in.Effect+in.where, 0, 0)
		}
	})
}
