package recovery

import (
	"errors"
	"slices"

	"odradek/client/gateway"
	"odradek/client/manifest"
	"odradek/streams/internal/watermark"
)

// compareInputs compares the positions of a task with the topics that it reads.
func (c *comparison) compareInputs(t *commit) {
	for i := range t.inputs {
		in := &t.inputs[i]
		log := c.topics[in.Topic]
		start, end := log.start(in.Partition), log.shared(in.id, in.Partition)
		switch {
		case in.origin == unbound:
		case in.origin == lost:
			in.position = log.restoredEnd(in.Partition)
			c.differ(in.Topic, "the committed offset of %s was not restored, so the task would skip to "+
				"offset %d, and results may be lost", in, in.position)
		case c.isRepartition(in.Topic): // see compareRepartition
		case in.position > end:
			c.differ(in.Topic, "input %s ends at offset %d, but was processed up to %d, so the results "+
				"include lost records, which count twice if they are sent again", in, end, in.position)
		case in.position < start && t.moved:
			c.differ(in.Topic, "input %s must be processed again from offset %d, but starts at %d",
				in, in.position, start)
		}
	}
}

// compareGlobals finds the global tables that lack rows which a task may have used.
func (c *comparison) compareGlobals(t *commit) {
	for _, g := range t.facts.Globals {
		log := c.topics[g.Topic]
		id := g.idIn(log.Topic)
		if restoresSince(log.Topic, id) == 0 {
			continue
		}
		if len(g.Ends) == 0 {
			c.differ(g.Topic, "global table %q has too many partitions to record their ends, so it "+
				"may lack rows that results have used", g.Topic)
		}
		for p, end := range g.Ends {
			if survived := log.shared(id, int32(p)); survived < end {
				c.differ(g.Topic, "global table %s-%d ends at offset %d, but was loaded up to %d, so it "+
					"lacks updates until they are produced again", g.Topic, p, survived, end)
			}
		}
	}
}

// checkVerifiable finds the tasks whose output cannot be compared.
func (c *comparison) checkVerifiable(t *commit) {
	outputs, routed := OutputsOf(t.sub, c.DeadLetterTopic)
	const effect = ", so results may be lost or repeated"
	switch topic := t.inputs[0].Topic; {
	case !t.has(committed):
	case !t.hasFacts:
		c.differ(topic, "%s has no record of its output, as when a tool or version 0.4 has committed "+
			"last"+effect, t)
	case t.moved && (routed || len(outputs) > 0):
		c.differ(topic, "the stores of %s are from another commit than its offsets, and it would "+
			"continue from theirs"+effect, t)
	case t.facts.Partial:
		c.differ(topic, "%s writes too many topics to record their ends"+effect, t)
	case routed && c.mayRepeat(t):
		c.differ(topic, "%s chooses topics per record, and may have processed more input than its "+
			"offsets show"+effect, t)
	case c.hasLostCommits() && len(outputs) > 0 && c.mayRepeat(t):
		// The ends prove nothing, because a task that kept running may have committed since.
		c.differ(topic, "the offsets of %s were recovered from a backup, and it may have processed "+
			"more input than they show, so results may be repeated", t)
	}
}

// mayRepeat reports whether a task is about to do work that a lost commit may have done.
func (c *comparison) mayRepeat(t *commit) bool {
	pending := func(in input) bool {
		return in.position < c.topics[in.Topic].restoredEnd(in.Partition)
	}
	undone := func(l changelog) bool { return len(l.undo) > 0 }
	return t.rewound && !c.AtLeastOnce &&
		(slices.ContainsFunc(t.inputs, pending) || slices.ContainsFunc(t.stores, undone))
}

// writes is what the commits of all tasks say about one output topic.
type writes struct {
	tasks int
	// committed has the partitions' ends after the commits, and survived how much of that is left.
	committed, survived []int64
	// uncertain is set if a task continues from a commit whose ends are unknown.
	uncertain bool
	// unverifiable is set if a difference already says that a task has no record of its output.
	unverifiable bool
	rewound      bool // see commit.rewound
	mayRepeat    bool
	// concurrent is set for the partitions whose last writer did not run alone.
	concurrent []bool
}

func (c *comparison) writesTo(name string) (w writes) {
	log := c.topics[name]
	w.grow(len(log.ends))
	for _, t := range c.commits {
		declared, _ := OutputsOf(t.sub, c.DeadLetterTopic)
		i, recorded := t.facts.Outputs.find(name)
		if !recorded && !slices.Contains(declared, name) {
			continue
		}
		w.tasks++
		w.rewound = w.rewound || t.rewound
		w.mayRepeat = w.mayRepeat || c.mayRepeat(t)
		w.uncertain = w.uncertain || !recorded || t.moved || t.has(lost)
		if !recorded {
			w.unverifiable = w.unverifiable || t.facts.Partial || t.has(lost) ||
				(t.has(committed) && !t.hasFacts)
			continue
		}
		o := t.facts.Outputs[i]
		if len(o.Ends) == 0 {
			w.uncertain = true
			w.unverifiable = true
			c.differ(name, "topic %q has too many partitions to record their ends, so results may be "+
				"lost or repeated", name)
		}
		id := o.idIn(log.Topic)
		w.grow(len(o.Ends))
		for p, end := range o.Ends {
			if end > w.committed[p] || (end == w.committed[p] && t.facts.Alone) {
				w.committed[p] = end
				w.survived[p] = min(end, log.shared(id, int32(p)))
				w.concurrent[p] = !t.facts.Alone
			}
		}
	}
	return w
}

func (w *writes) grow(partitions int) {
	for len(w.committed) < partitions {
		w.committed = append(w.committed, 0)
		w.survived = append(w.survived, 0)
		w.concurrent = append(w.concurrent, false)
	}
}

// compareOutput compares a topic with what the tasks have committed to it.
func (c *comparison) compareOutput(name string) error {
	w, log := c.writesTo(name), c.topics[name]
	if w.tasks == 0 {
		return nil
	}
	surplus, err := c.findSurplus(name, w)
	if err != nil {
		return err
	}
	for i, end := range w.committed {
		p := gateway.TopicPartition{Topic: name, Partition: int32(i)}
		if c.isRepartition(name) {
			if c.compareRepartition(p, w, surplus[i]) {
				surplus[i] = false
			}
		} else if w.survived[i] < end {
			c.differ(name, "output %s ends at offset %d, but was written up to %d, so results are lost",
				p, w.survived[i], end)
		}
		// The records of a lost commit precede end only if its marker follows, besides the one of the
		// transaction that wrote up to end.
		interleaved := w.tasks > 1 && w.concurrent[i] && log.end(p.Partition) > w.survived[i]+1
		if surplus[i] {
			c.differ(name, "%s has records from offset %d on that no restored commit accounts for, so "+
				"results may be repeated or contradicted", p, w.survived[i])
		} else if interleaved && w.mayRepeat && !w.unverifiable {
			c.differ(name, "several instances were writing %s at offset %d, so the results of one "+
				"transaction each may be repeated", p, w.survived[i])
		}
	}
	return nil
}

// findSurplus reports, for each partition, whether it has or had records after the commits.
func (c *comparison) findSurplus(name string, w writes) ([]bool, error) {
	surplus := make([]bool, len(w.survived))
	if !w.rewound || w.unverifiable {
		return surplus, nil
	}
	log := c.topics[name]
	for i := range log.ends {
		p := gateway.TopicPartition{Topic: name, Partition: int32(i)}
		// A reader trims a repartition topic up to its position, which may be after several markers.
		passed := w.survived[i] + 1
		if t, in := c.readerOf(p); in != nil && !t.moved {
			passed = max(passed, in.position)
		}
		surplus[i] = log.starts[i] > passed
		ranges := c.rangeFrom(p, w.survived[i])
		ranges[0].End = log.restoredEnd(p.Partition)
		err := manifest.Scan(c.Gateway, ranges, func(gateway.Record) bool {
			surplus[i] = true
			return false
		})
		if errors.Is(err, gateway.ErrAuthorization) && !c.isRepartition(name) {
			// An output needs no Read permission. A lost transaction takes a record and a marker.
			// Aborted records then look like surplus ones, so the application stops more often.
			if log.ends[i] > w.survived[i]+1 {
				c.differ(name, "output %s continues after offset %d, where the application may not "+
					"read it, so results may be repeated", p, w.survived[i])
			}
		} else if err != nil {
			return nil, err
		}
	}
	return surplus, nil
}

// compareRepartition checks that the reader of a partition receives each committed record. It
// reports whether the reader skips the surplus, or may read it.
func (c *comparison) compareRepartition(p gateway.TopicPartition, w writes, surplus bool) bool {
	log := c.topics[p.Topic]
	end, survived := w.committed[p.Partition], w.survived[p.Partition]
	t, in := c.readerOf(p)
	var position int64
	if in != nil {
		position = in.position
	}
	if position < end && (survived < end || position < log.start(p.Partition)) {
		c.differ(p.Topic, "%s has lost unprocessed records between offsets %d and %d", p, position, end)
	}
	if c.AtLeastOnce {
		return true
	}
	if in == nil || in.origin == unbound || w.uncertain {
		return false
	}
	_, progress := watermark.CutProgress(in.metadata, p.Topic)
	position = max(position, progress.End())
	if (t.moved || c.hasLostCommits()) && position > end+1 {
		c.differ(p.Topic, "%s was processed up to offset %d, but its writers continue from %d, so "+
			"records may be processed twice", p, position, end)
	}
	if surplus {
		in.void = gateway.Range{TopicPartition: p, Start: survived, End: log.end(p.Partition)}
	}
	return true
}

// readerOf returns the task that reads a partition and its input, or nil.
func (c *comparison) readerOf(p gateway.TopicPartition) (*commit, *input) {
	for _, t := range c.commits {
		for i := range t.inputs {
			if t.inputs[i].TopicPartition == p {
				return t, &t.inputs[i]
			}
		}
	}
	return nil, nil
}
