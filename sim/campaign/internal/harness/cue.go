package harness

import (
	"slices"
	"time"

	"odradek/broker"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/sim/chance"
)

// An operator that acts at random times seldom interrupts a reassignment, a catch-up, a move, an
// upload or the markers of a transaction just before they complete. So an operator's pause between
// two operations can end on a cue, and its next operation then aims at the cue's node and
// partition. Cues come from the brokers' trace events and coverage sites, and from held messages,
// which keep an operation at its last step; see hold.go.
const (
	// One run in cuedOneIn takes cues from events, and then from one name in cueNamesOneIn.
	cuedOneIn     = 2
	cueNamesOneIn = 3
)

// Cue tells an operator where an operation is in progress.
type Cue struct {
	Node *Node
	// Partition is zero if it is unknown.
	Partition kafka.TopicPartition
}

// cueTrace derives cues from what a shard reports.
type cueTrace struct {
	env.Trace
	node    *Node
	sampler *sampler
}

// CueOperators turns broker events of the fault phase into cues. Call it before the nodes boot.
func (r *Run) CueOperators() {
	if draw := chance.New(r.Shape.Seed, "cues"); draw.OneIn(cuedOneIn) {
		s := newSampler(r.Shape.Seed, "cue names", cueNamesOneIn)
		r.OnBoot(func(n *Node, w *env.World) { w.Trace = cueTrace{w.Trace, n, &s} })
	}
}

// Event implements env.Trace.
func (t cueTrace) Event(kind, subject string, a, b int64) {
	t.Trace.Event(kind, subject, a, b)
	t.offer(kind, subject, a)
}

// Sometimes implements env.Trace.
func (t cueTrace) Sometimes(site string, hit bool) {
	t.Trace.Sometimes(site, hit)
	if hit {
		t.offer(site, "", 0)
	}
}

// offer may give a cue soon after an event. Most events about a topic have the partition as their
// first number. Any other number selects an arbitrary partition.
func (t cueTrace) offer(name, subject string, number int64) {
	r := t.node.Run
	if !r.InFaultPhase() || !t.sampler.takes(name, r.World.Now()) {
		return
	}
	var partitions []kafka.TopicPartition
	if topic := r.NewestImage().Topic(subject); topic != nil && topic.PartitionCount() > 0 {
		index := uint64(number) % uint64(topic.PartitionCount())
		partitions = []kafka.TopicPartition{{Topic: topic.ID, Partition: kafka.Partition(index)}}
	} else if name == broker.ISRChanges {
		partitions = t.node.proposals()
	}
	pick := chance.New(t.sampler.seed+uint64(r.World.Now()), "cue")
	at := r.World.Now().Plus(drawReaction(&pick))
	r.World.RunAt(at, func() { r.giveCue(t.node, partitions, &pick) })
}

// proposals returns the partitions for which the node has proposed an ISR change.
func (n *Node) proposals() (all []kafka.TopicPartition) {
	for _, shard := range n.Shards() {
		for id, one := range shard.Replicas() {
			if one.Proposed() != nil {
				all = append(all, id)
			}
		}
	}
	return all
}

// IsReassigning reports whether a reassignment of the partition is in progress.
func (r *Run) IsReassigning(id kafka.TopicPartition) bool {
	p := r.NewestImage().Partition(id)
	return p != nil && len(p.AddingReplicas)+len(p.RemovingReplicas) > 0
}

// giveCue ends the current or the next pause of each actor that takes cues. The cue names one of
// the partitions, and prefers one that is being reassigned.
func (r *Run) giveCue(n *Node, partitions []kafka.TopicPartition, pick *chance.Stream) {
	cue := &Cue{Node: n}
	if i := slices.IndexFunc(partitions, r.IsReassigning); i >= 0 {
		cue.Partition = partitions[i]
	} else if len(partitions) > 0 {
		cue.Partition = partitions[pick.Below(uint64(len(partitions)))]
	}
	for _, a := range r.actors {
		if a.TakesCues {
			a.nextCue = cue
			a.Node.Spawn(0, "cue", func(*task.Task, *env.World) { a.paused.Notify() })
		}
	}
}

// pause waits for d, or for a cue.
func (a *Actor) pause(t *task.Task, d time.Duration) {
	switch {
	case !a.TakesCues || d <= 0:
		t.Sleep(d)
	case a.nextCue == nil:
		_ = a.paused.Wait(t, t.Now().Plus(d), "a cue") // most pauses time out
	}
	a.Cue, a.nextCue = a.nextCue, nil
	if a.Run.Healed {
		a.Cue = nil
	}
}
