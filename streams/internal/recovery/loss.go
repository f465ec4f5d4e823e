package recovery

import (
	"fmt"
	"slices"
	"strings"

	"odradek/client/gateway"
	"odradek/client/manifest"
	"odradek/core/protocol/ancestry"
	"odradek/streams/internal/graph"
)

const offsetsTopic = "__consumer_offsets"

// loss is a range of offsets that a partition has lost without a restore of its topic. Later
// commits pass the range, and then no longer show whether it mattered. So each loss is compared
// once, and then recorded as settled.
type loss struct {
	gateway.TopicPartition
	key   string // see manifest.Incident.Settled
	start int64
	tail  bool
	// restored is set for the restore of a topic that commits omit, which may have lost any record.
	restored bool
}

// IsOmittedAndRestored reports whether a restore has replaced a topic that commits have omitted.
func IsOmittedAndRestored(log *manifest.Log, name string, t ancestry.Topic) bool {
	return slices.ContainsFunc(t.Ancestors,
		func(a ancestry.Ancestor) bool { return log.IsOmitted(name, a.ID) })
}

// unsettledLosses returns the losses of the application's topics and offsets.
func (c *comparison) unsettledLosses() (losses []loss, err error) {
	add := func(name string, identity any, all []ancestry.Loss) {
		for _, l := range all {
			p := gateway.TopicPartition{Topic: name, Partition: l.Partition}
			key := digest(fmt.Appendln(nil, identity, l.Partition, l.Start, l.End))
			losses = append(losses, loss{TopicPartition: p, key: key, start: l.Start, tail: l.Tail})
		}
	}
	add(offsetsTopic, c.generation, c.OffsetLosses)
	for _, name := range c.allNames {
		t := c.Ancestry[name]
		add(name, t.ID, t.Losses)
		if IsOmittedAndRestored(c.Log, name, t) {
			p := gateway.TopicPartition{Topic: name}
			losses = append(losses, loss{TopicPartition: p, key: digest(t.ID[:]), restored: true})
		}
	}
	if len(losses) == 0 {
		return nil, nil
	}
	incidents, err := c.Log.Incidents()
	settled := map[string]bool{}
	for _, i := range incidents {
		for _, key := range i.Settled {
			settled[key] = true
		}
	}
	return slices.DeleteFunc(losses, func(l loss) bool { return settled[l.key] }), err
}

// isNew reports whether the application has not run since its creation or its last reset.
func (c *comparison) isNew() bool {
	log := c.Ancestry[manifest.LogTopic(c.Graph.Application)]
	ours := func(o gateway.Offset) bool { return manifest.IsOurs(o.Metadata) }
	return c.Log.Latest == nil && len(log.Losses) == 0 && !slices.ContainsFunc(c.offsets, ours)
}

// hasLostCommits reports whether the group's offsets were recovered in place, so that they went
// back while the topics did not.
func (c *comparison) hasLostCommits() bool {
	return len(c.losses) > 0 && c.losses[0].Topic == offsetsTopic && !c.isNew()
}

// checkLosses handles the losses when nothing needs a repair, so the group may have members.
func (c *comparison) checkLosses() error {
	if harmful := c.compareLosses(); len(harmful) > 0 {
		if err := c.decide(digest(harmful)); err != nil {
			return err
		}
	}
	return c.settleLosses()
}

// compareLosses adds the differences, and returns the keys of the losses that have any.
func (c *comparison) compareLosses() (harmful []byte) {
	if c.isNew() {
		return nil
	}
	var restored []string
	for _, l := range c.losses {
		if l.restored {
			restored = append(restored, l.Topic)
			harmful = append(harmful, l.key...)
		} else if effect := c.effectOf(l); effect != "" {
			c.differ(l.Topic, "%s has lost any records that it had from offset %d on, so "+effect,
				l.TopicPartition, l.start)
			harmful = append(harmful, l.key...)
		}
	}
	if more := len(restored) - differencesMax; more > 0 {
		restored = append(restored[:differencesMax], fmt.Sprintf("and %d more", more))
	}
	if len(restored) > 0 {
		c.differ("", "a task uses too many topics to record their ends, so results or rows may be "+
			"lost in these restored ones: %s", strings.Join(restored, ", "))
	}
	return harmful
}

// effectOf returns how a loss affects the results, or "" if it does not.
func (c *comparison) effectOf(l loss) string {
	if c.isRepartition(l.Topic) {
		return "unprocessed records may be lost"
	}
	loads := func(s *graph.Store) bool { return s.Changelog == l.Topic }
	if slices.ContainsFunc(c.Graph.Globals, loads) {
		return "its global table may differ between instances until the rows are produced again"
	}
	a := c.Ancestry[l.Topic]
	omitted := c.Log.IsOmitted(l.Topic, a.ID) || IsOmittedAndRestored(c.Log, l.Topic, a)
	if l.tail && omitted {
		return "results may be lost"
	}
	reached := func(offset int64) bool { return offset > l.start || c.hasLostCommits() }
	for _, t := range c.commits {
		for _, s := range t.stores {
			if s.TopicPartition == l.TopicPartition && (reached(s.end) || !t.stamped) {
				return "its store may lack updates, or differ from its local copies"
			}
		}
		// A lost object removes records that the operator knows of.
		if !l.tail {
			continue
		}
		for _, in := range t.inputs {
			if in.TopicPartition == l.TopicPartition && in.origin == committed && reached(in.position) {
				return "the results may include lost input, which counts twice if it is sent again"
			}
		}
		if end, writes := c.writtenEnd(t, l.TopicPartition); writes && reached(end) {
			return "results may be lost"
		}
	}
	return ""
}

// writtenEnd returns an offset that follows a task's records in a partition, if it can have any.
func (c *comparison) writtenEnd(t *commit, p gateway.TopicPartition) (end int64, writes bool) {
	i, recorded := t.facts.Outputs.find(p.Topic)
	if recorded && len(t.facts.Outputs[i].Ends) > 0 {
		return at(t.facts.Outputs[i].Ends, p.Partition), true
	}
	declared, routed := OutputsOf(t.sub, c.DeadLetterTopic)
	possible := slices.Contains(declared, p.Topic) || (routed && !slices.Contains(c.Names, p.Topic))
	unknown := t.facts.Partial || (t.has(committed) && !t.hasFacts)
	return ancestry.Unbounded, recorded || (possible && unknown)
}

func (c *comparison) settleLosses() error {
	if len(c.losses) == 0 {
		return nil
	}
	incident := manifest.Incident{ID: c.losses[0].key, Accepted: true}
	for _, l := range c.losses {
		incident.Settled = append(incident.Settled, l.key)
		if !l.restored {
			c.Logger.Warn("continuing although a partition has lost records",
				"partition", l.String(), "from", l.start)
		}
	}
	return c.Log.Record(incident)
}
