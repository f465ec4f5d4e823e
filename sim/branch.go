package sim

import (
	"time"

	"odradek/core/kafka"
	"odradek/sim/chance"
	"odradek/sim/disk"
)

// Branch makes a run diverge at an instant. Before it, the run is the same as without the branch,
// so a seed and a few branches describe a run that few seeds would produce by chance.
type Branch struct {
	At kafka.Instant `json:"at"`
	// Seed is mixed into every fault decision, client operation and latency from At on.
	Seed uint64 `json:"seed"`
	// Event, if not nil, is injected after its transition.
	Event *SecondEvent `json:"event,omitempty"`
	// Follow, if not zero, makes a campaign's fault phase end this long after At. The run then skips
	// its scripted scenario. Quiet suspends the random faults for the rest of the phase. The world
	// itself ignores both.
	Follow time.Duration `json:"follow,omitempty"`
	Quiet  bool          `json:"quiet,omitempty"`
	// KeepsFaultTimes leaves the times at which scheduled faults are drawn as they are. In a replay,
	// the branch then changes only latencies and restart delays.
	KeepsFaultTimes bool `json:"-"`
}

// branch applies a branch whose time has come.
func (w *World) branch(b Branch) {
	reseed := func(s *chance.Stream) { *s = s.ForkNumber("branch", b.Seed) }
	w.plan.Reseed(b.Seed)
	w.network.Reseed(b.Seed)
	reseed(&w.noise)
	for _, n := range w.nodes {
		reseed(&n.noise)
		n.eachDisk(func(d *disk.Disk) { d.Reseed(b.Seed) })
		if n.process == nil {
			continue
		}
		for _, from := range n.process.pipes {
			for _, p := range from {
				reseed(&p.noise)
			}
		}
	}
	if w.nemesis != nil && !w.nemesis.stopped && !b.KeepsFaultTimes {
		for _, t := range w.nemesis.timelines {
			reseed(&t.noise)
			t.redraw()
		}
	}
	if b.Event != nil {
		w.await(*b.Event)
	}
}
