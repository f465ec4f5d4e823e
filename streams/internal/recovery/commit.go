package recovery

import (
	"slices"

	"odradek/client/gateway"
	"odradek/client/manifest"
	"odradek/streams/internal/graph"
)

// commit is the last commit of a task that the group has. The comparison turns it into the one
// from which the task continues.
type commit struct {
	sub       *graph.Subtopology
	hash      string // of sub
	partition int32
	inputs    []input     // sorted
	stores    []changelog // in the order of sub.Stores
	facts     Facts

	// restores is the highest number of restores of one of its topics since the commit.
	restores int
	// rewound is set if the offsets are from a backup or missing, so later commits may be lost.
	rewound bool
	// stamped is set if this version of the subtopology wrote the offsets, and none is lost.
	stamped  bool
	hasFacts bool
	// moved is set if the task continues from a checkpoint of another commit.
	moved bool
}

// input is the position of a task in a partition.
type input struct {
	gateway.TopicPartition
	origin   origin
	id       [16]byte // the topic that position refers to
	position int64    // it may be past the restored end
	metadata string   // without the stamp
	stamp    manifest.Stamp
	void     gateway.Range // what this restore adds to Facts.Void
}

// origin is where an input's position comes from.
type origin int

const (
	unbound   origin = iota // nowhere: manifest.Reconcile handles a new or recreated topic
	lost                    // nowhere, although the task may have committed one
	initial                 // the manifest's start position
	committed               // the group
)

// changelog is the part of a commit that concerns one store.
type changelog struct {
	gateway.TopicPartition
	id  [16]byte // the topic that end refers to, or zero if that was not restored
	end int64
	// undo returns the store to its state at end.
	undo []gateway.Record
}

// listTasks returns an empty commit for each task, and all of their inputs in the same order.
func (c *Check) listTasks() (commits []*commit, inputs []gateway.TopicPartition) {
	topology := c.Graph.Describe()
	for _, sub := range c.Graph.Subtopologies {
		var names []string
		for _, source := range sub.Sources {
			names = append(names, c.Partitions.Names(source)...)
		}
		slices.Sort(names)
		hash := topology.HashOf(sub.Resources())
		for partition := range c.Partitions.Tasks(sub) {
			t := &commit{sub: sub, hash: hash, partition: partition}
			for _, name := range names {
				if partition < c.Partitions[name] {
					p := gateway.TopicPartition{Topic: name, Partition: partition}
					t.inputs = append(t.inputs, input{TopicPartition: p})
					inputs = append(inputs, p)
				}
			}
			commits = append(commits, t)
		}
	}
	return commits, inputs
}

// load fills a commit from the offsets of its inputs.
func (c *Check) load(t *commit, offsets []gateway.Offset) {
	var stamps []manifest.Stamp
	for i := range t.inputs {
		in := &t.inputs[i]
		c.loadInput(in, offsets[i])
		if in.origin == committed {
			stamps = append(stamps, in.stamp)
		}
		if in.origin == lost && c.mayBeUnrecorded(in.Topic) {
			t.restores = max(t.restores, 1)
		}
		t.restores = max(t.restores, restoresSince(c.Ancestry[in.Topic], in.id))
	}
	t.stamped = len(stamps) > 0 && !t.has(lost)
	log := c.Ancestry[manifest.LogTopic(c.Graph.Application)]
	t.rewound = t.restores > 0 || !t.stamped
	for _, s := range stamps {
		t.stamped = t.stamped && s.IsOf(t.hash)
		id := identify(log, func(id [16]byte) bool {
			deployment, _ := s.Deployment(id, t.hash)
			return deployment >= 0
		})
		t.restores = max(t.restores, restoresSince(log, id))
	}
	for _, spec := range t.sub.Stores {
		p := gateway.TopicPartition{Topic: spec.Changelog, Partition: t.partition}
		l := c.loadChangelog(p, stamps)
		t.stores = append(t.stores, l)
		t.restores = max(t.restores, restoresSince(c.Ancestry[l.Topic], l.id))
	}
	t.facts, t.hasFacts = FactsOf(stamps)
	for _, o := range slices.Concat(t.facts.Outputs, t.facts.Globals) {
		a := c.Ancestry[o.Topic]
		t.restores = max(t.restores, restoresSince(a, o.idIn(a)))
	}
}

func (c *Check) loadInput(in *input, offset gateway.Offset) {
	a := c.Ancestry[in.Topic]
	in.id = a.ID
	if offset.Offset == gateway.NoOffset {
		c.loadStart(in)
		return
	}
	in.metadata, in.stamp = manifest.CutStamp(offset.Metadata)
	in.id = identify(a, func(id [16]byte) bool {
		_, recreated := in.stamp.Input(id)
		return !recreated
	})
	end, related := a.Shared(in.id, in.Partition)
	if !related {
		return
	}
	in.origin = committed
	in.position = offset.Offset
	if offset.Offset >= end { // the restore may have lowered it
		in.position = max(offset.Offset, in.stamp.Position())
	}
}

// loadStart handles an input without a committed offset.
func (c *Check) loadStart(in *input) {
	m := c.Log.Latest
	if m == nil || c.mayBeUnrecorded(in.Topic) {
		in.origin = lost
		return
	}
	b, _ := m.Binding(in.Topic)
	end, related := c.Ancestry[in.Topic].Shared(b.ID, in.Partition)
	if !related {
		return
	}
	in.origin = lost
	if start, pending := m.Start(in.TopicPartition, b.ID); pending {
		in.origin = initial
		in.position = min(max(start, 0), end)
	}
}

func (c *Check) loadChangelog(p gateway.TopicPartition, stamps []manifest.Stamp) changelog {
	a := c.Ancestry[p.Topic]
	l := changelog{TopicPartition: p, id: a.ID}
	for _, s := range stamps {
		names := func(id [16]byte) bool {
			_, sameID := s.End(p.Topic, id)
			return sameID
		}
		discarded := c.Log.Latest != nil && slices.ContainsFunc(c.Log.Latest.Discarded,
			func(b manifest.Binding) bool { return names(b.ID) })
		if end, _ := s.End(p.Topic, a.ID); end > l.end && !discarded {
			l.id = identify(a, names)
			l.end = end
		}
	}
	return l
}

func (t *commit) has(o origin) bool {
	return slices.ContainsFunc(t.inputs, func(in input) bool { return in.origin == o })
}

// isComplete reports whether the task has all offsets that a repair would commit.
func (t *commit) isComplete() bool {
	unstamped := func(in input) bool { return in.origin != unbound && len(in.stamp) == 0 }
	unrestored := func(l changelog) bool { return l.end > 0 && l.id == [16]byte{} }
	return !slices.ContainsFunc(t.inputs, unstamped) && !slices.ContainsFunc(t.stores, unrestored)
}

// String names the task by its first input.
func (t *commit) String() string { return "the task of " + t.inputs[0].String() }
