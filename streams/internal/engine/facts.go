package engine

import (
	"cmp"
	"slices"

	"odradek/client/gateway"
	"odradek/client/manifest"
	"odradek/streams/internal/graph"
	"odradek/streams/internal/recovery"
)

// checkpointedBytesMax is the size up to which a changelog record carries a checkpoint if the
// topic's limit is unknown.
const checkpointedBytesMax = 512 << 10

// loadFacts continues the facts of a task's last commit. An output that they lack starts at its
// current end, which covers whatever the task has written to it before.
func (e *Engine) loadFacts(t *assigned, stamps []manifest.Stamp) error {
	facts, found := recovery.FactsOf(stamps)
	names, routed := recovery.OutputsOf(t.sub, e.config.Policy.DeadLetterTopic)
	facts.Outputs = slices.DeleteFunc(facts.Outputs, func(o recovery.Extent) bool {
		if slices.Contains(names, o.Topic) {
			return t.unstamped // another subtopology may have written it
		}
		return !routed
	})
	facts.Globals = slices.DeleteFunc(facts.Globals,
		func(g recovery.Extent) bool { return e.layout.Partitions[g.Topic] == 0 })
	if t.unstamped || len(facts.Totals) != len(t.stores) {
		facts.Totals = nil
	}
	facts.Void = slices.DeleteFunc(facts.Void, func(r gateway.Range) bool {
		return !slices.ContainsFunc(t.offsets, func(o gateway.Offset) bool {
			return o.TopicPartition == r.TopicPartition && o.Offset != gateway.NoOffset
		})
	})
	for _, name := range names {
		id := e.layout.IDs[name]
		if e.omits(&facts, name, id) || facts.Outputs.Tracks(name, id) {
			continue
		}
		ends, err := e.gateway.ListOffsets(gateway.LastStableOffset, e.layout.All(name))
		if err != nil {
			return err
		}
		facts.Outputs.Track(name, id, ends)
		found = false
	}
	t.facts = facts
	t.routed = routed
	t.unstamped = t.unstamped || !found
	return nil
}

// advanceFacts adds a transaction, whose end offsets are ends, to a task's facts.
func (e *Engine) advanceFacts(t *assigned, ends []gateway.Offset) {
	if t.routed {
		for _, end := range ends {
			id := cmp.Or(e.layout.IDs[end.Topic], e.routes.known[end.Topic].ID)
			internal := manifest.IsInternal(e.config.Graph.Application, end.Topic)
			if !internal && !t.facts.Outputs.Tracks(end.Topic, id) && !e.omits(&t.facts, end.Topic, id) {
				t.facts.Outputs.Track(end.Topic, id, []int64{0})
			}
		}
	}
	for _, g := range e.globals {
		uses := func(n *graph.Node) bool { return slices.Contains(n.Stores, g.spec) }
		name := g.spec.Changelog
		id := e.layout.IDs[name]
		if e.layout.HasStore && !e.omits(&t.facts, name, id) && slices.ContainsFunc(t.sub.Nodes, uses) {
			t.facts.Globals.Raise(name, id, g.store.Positions())
		}
	}
	t.facts.Advance(ends)
	t.facts.Alone = len(e.running) == len(e.layout.ids)
}

// omits reports whether facts that have overflowed need not list a topic.
func (e *Engine) omits(facts *recovery.Facts, topic string, id manifest.ID) bool {
	if !facts.Partial {
		return false
	}
	if !e.layout.HasStore {
		return len(facts.Omitted) > 0 // they are kept in case the brokers get a store
	}
	return e.deployment.log.IsOmitted(topic, id)
}

// recordOmissions must succeed before the tasks commit their facts.
func (e *Engine) recordOmissions(tasks []*assigned) error {
	if !e.layout.HasStore {
		return nil
	}
	var all []manifest.Omission
	for _, t := range tasks {
		all = append(all, t.facts.Omitted...)
		t.facts.Omitted = nil // after a failure, the task loads its committed facts again
	}
	return e.deployment.log.RecordOmissions(all)
}

// sendChanges sends a task's changelog records. The last one of each store carries a checkpoint.
func (e *Engine) sendChanges(t *assigned) error {
	var checkpoint recovery.Checkpoint
	lasts := make([]gateway.Record, len(t.stores))
	for i, s := range t.stores {
		mark := recovery.StoreMark{Before: s.Checkpoint().Offset}
		if i == len(t.facts.Totals) {
			t.facts.Totals = append(t.facts.Totals, mark.Before)
		}
		mark.Total = min(t.facts.Totals[i], mark.Before) // a discarded store starts again
		err := s.SendChanges(func(p gateway.TopicPartition, r gateway.Record) {
			if mark.Written {
				e.send(p, lasts[i])
			}
			lasts[i] = r
			mark.Written = true
			mark.Total++
		})
		if err != nil {
			return err
		}
		t.facts.Totals[i] = mark.Total
		checkpoint.Stores = append(checkpoint.Stores, mark)
	}
	var headers []gateway.Header
	for i, r := range lasts {
		if !checkpoint.Stores[i].Written {
			continue
		}
		if headers == nil {
			headers = []gateway.Header{e.withPositions(checkpoint, t).Header()}
		}
		p := gateway.TopicPartition{Topic: t.stores[i].Spec.Changelog, Partition: t.id.Partition}
		r.Headers = headers
		limits := e.limitsOfTopic(p.Topic)
		if limits.rejected || gateway.BatchBytes(&r) > cmp.Or(limits.bytesMax, checkpointedBytesMax) {
			r.Headers = nil // a commit must not fail because of its checkpoint
		}
		e.send(p, r)
	}
	return nil
}

func (e *Engine) withPositions(c recovery.Checkpoint, t *assigned) recovery.Checkpoint {
	offsets := t.runner.Offsets()
	slices.SortFunc(offsets, func(a, b gateway.Offset) int { return a.Compare(b.TopicPartition) })
	var ids [][16]byte
	for _, o := range offsets {
		ids = append(ids, e.layout.IDs[o.Topic])
		c.Positions = append(c.Positions, o.Offset)
		c.Metadata = o.Metadata
	}
	for _, in := range t.runner.Inputs() {
		c.Metadata += in.Progress().Encode(in.Topic)
	}
	c.Identity = recovery.IdentityOf(ids, t.sub.Stores)
	return c
}
