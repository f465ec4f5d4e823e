package checks

import (
	"time"

	"odradek/broker"
	"odradek/core/kafka"
	"odradek/sim"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/chance"
	"odradek/sim/fault"
)

const (
	// aftermath is how long after a fault a transition forms a pair with it.
	aftermath = 300 * time.Millisecond
	// appendSampleInterval limits how often appends, the most frequent events, sample the state.
	appendSampleInterval = 20 * time.Millisecond
)

// Collector gathers the features of one run. The zero value is ready for Watch.
type Collector struct {
	// Features lists each feature once, in the order of first occurrence.
	Features []Feature

	run *harness.Run
	// after excludes the prefix that the run shares with its parent.
	after kafka.Instant
	draw  chance.Stream
	// fired is each fault kind's count at the last transition, and firedAt is when it last grew.
	fired   [fault.Kinds]int64
	firedAt [fault.Kinds]kafka.Instant
	states  map[state]bool
	// nextSample is when an append may sample the state again.
	nextSample kafka.Instant
}

// observations is what a Collector knows about a transition.
type observations struct {
	// index is the position in Collector.Features plus 1, or 0 before the first occurrence.
	index int
	// count is the number of instants in the fault phase with an occurrence, and last is the latest.
	count uint64
	last  kafka.Instant
	// paired holds the faults that the transition has followed.
	paired fault.Set
}

func (c *Collector) start(r *harness.Run, branches []sim.Branch) {
	c.run, c.states, c.draw = r, map[state]bool{}, chance.New(r.Shape.Seed, "moments")
	if len(branches) > 0 {
		last := branches[len(branches)-1]
		c.after, c.draw = last.At, c.draw.ForkNumber("branch", last.Seed)
	}
}

// observe records an occurrence of a transition.
func (c *Collector) observe(n *harness.Node, t *transition, topic string) {
	now := c.run.World.Now()
	if now <= c.after {
		return
	}
	at := Moment{Transition: t.name, Node: n.Index(), At: now,
		Events: c.run.World.Trace().Events(), InFaults: c.run.InFaultPhase()}
	if t.index == 0 {
		c.add(classTransition, t.name, at)
		t.index = len(c.Features)
	}
	if at.InFaults && t.last != now {
		// Reservoir sampling: each occurrence in the fault phase is equally likely to be reported.
		if t.count, t.last = t.count+1, now; c.draw.OneIn(t.count) {
			c.Features[t.index-1].Moment = at
		}
	}
	if t.source == taskRuns || t.source == response {
		return // too frequent to examine, and their pairs say little
	}
	c.pair(t, at)
	if t.source == event {
		c.sample(t, topic, at)
	}
}

func (c *Collector) add(class string, name string, at Moment) {
	c.Features = append(c.Features, Feature{Class: class, Name: name, Moment: at})
}

// pair records the faults that have recently preceded a transition.
func (c *Collector) pair(t *transition, at Moment) {
	plan := c.run.World.Plan()
	for k := range fault.Kinds {
		if fired := plan.Tally(k).Fired; fired != c.fired[k] {
			c.fired[k], c.firedAt[k] = fired, at.At
		}
		if c.fired[k] > 0 && at.At.Since(c.firedAt[k]) <= aftermath && !t.paired.Has(k) &&
			!isBackground(k) {
			t.paired = t.paired.With(k)
			c.add(classPair, t.name+", after "+k.String(), at)
		}
	}
}

// isBackground reports whether a fault is so frequent that it precedes every transition.
func isBackground(k fault.Kind) bool {
	return k == fault.NetworkSplit || k == fault.NetworkSpike || k == fault.NetworkSlowSend ||
		k == fault.DiskSlowOperation || k == fault.DiskEvict
}

// sample records the states of the quorum and of a topic's partitions.
func (c *Collector) sample(t *transition, topic string, at Moment) {
	if t.name == string(event)+": "+broker.Appends {
		if at.At < c.nextSample {
			return
		}
		c.nextSample = at.At.Plus(appendSampleInterval)
	}
	note := func(s state) {
		if !c.states[s] {
			c.states[s] = true
			c.add(classState, s.String(), at)
		}
	}
	if c.run.Shape.Nodes > 1 {
		note(quorumState(c.run))
	}
	if known := c.run.NewestImage().Topic(topic); known != nil {
		for i, p := range known.Partitions() {
			if p != nil {
				note(partitionState(c.run, topic, kafka.Partition(i), p))
			}
		}
	}
}
