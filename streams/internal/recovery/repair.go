package recovery

import (
	"errors"
	"fmt"
	"slices"

	"odradek/client/gateway"
	"odradek/client/manifest"
	"odradek/streams/internal/watermark"
)

// stopOrRepair acts on the comparison. Those of two instances can differ, because compaction
// continues. All use one transactional ID, and record a stop before they initialize it. So an
// instance that repairs either sees the stop, is fenced, or commits before the other one stops.
func (c *comparison) stopOrRepair() error {
	id := c.restoreID()
	if err := c.decide(id); err != nil && !errors.Is(err, manifest.ErrIncompatible) {
		return err
	}
	config := gateway.ProducerConfig{Timeout: c.Timeout}
	if !c.AtLeastOnce {
		config.TransactionalID = c.Graph.Application + "-restore"
	}
	producer, err := c.Gateway.NewProducer(config)
	if err != nil {
		return err
	}
	defer producer.Close()
	if err := c.checkUnchanged(); err != nil {
		return err
	}
	if err := c.decide(id); err != nil {
		return err
	}
	return c.repair(producer)
}

// repair commits the undo records and the offsets.
func (c *comparison) repair(producer gateway.Producer) error {
	for _, t := range c.commits {
		for _, l := range t.stores {
			for _, r := range l.undo {
				producer.Send(l.TopicPartition, r)
			}
		}
	}
	ends := producer.Flush()
	var offsets []gateway.Offset
	for _, t := range c.commits {
		t.facts = c.factsOf(t)
		offsets = append(offsets, c.offsetsOf(t, ends)...)
		if err := c.Log.RecordOmissions(t.facts.Omitted); err != nil {
			return err
		}
	}
	result := producer.Commit(gateway.Generation{Group: c.Graph.Application, ID: -1}, offsets)
	if result.Err != nil {
		return fmt.Errorf("bind the offsets to the restored topics: %w", result.Err)
	}
	return nil
}

// offsetsOf returns a task's offsets in the restored topics. ends is the result of Producer.Flush.
func (c *comparison) offsetsOf(t *commit, ends []gateway.Offset) (offsets []gateway.Offset) {
	stamp := c.stampOf(t, ends)
	for _, in := range t.inputs {
		if in.origin == unbound {
			continue
		}
		log := c.topics[in.Topic]
		position := min(in.position, log.shared(in.id, in.Partition))
		if position >= in.void.Start {
			position = max(position, in.void.End)
		}
		own := stamp.WithInput(log.ID, position)
		kept, progress := watermark.CutProgress(in.metadata, in.Topic)
		// New records will take the offsets that were lost.
		progress = progress.Within(position, log.shared(in.id, in.Partition))
		if progress != nil {
			kept += progress.Encode(in.Topic)
			own = own.Reordered()
		}
		metadata := kept + own.String()
		if len(offsets) == 0 {
			metadata = t.facts.Stamp(kept, own)
		}
		offsets = append(offsets,
			gateway.Offset{TopicPartition: in.TopicPartition, Offset: position, Metadata: metadata})
	}
	return offsets
}

func (c *comparison) stampOf(t *commit, ends []gateway.Offset) (stamp manifest.Stamp) {
	for _, l := range t.stores {
		log := c.topics[l.Topic]
		end := log.end(l.Partition)
		if i, found := slices.BinarySearchFunc(ends, l.TopicPartition, gateway.Offset.Compare); found {
			end = ends[i].Offset
		}
		if end > 0 {
			stamp = stamp.WithEnd(l.Topic, log.ID, end)
		}
	}
	// The restored manifest may lack the latest deployments, and 0 precedes all.
	return stamp.Packed().WithDeployment(c.Log.ID, 0, t.hash)
}

// factsOf returns facts by which all that the outputs now hold is accounted for.
func (c *comparison) factsOf(t *commit) Facts {
	facts := Facts{Alone: true}
	names, _ := OutputsOf(t.sub, c.DeadLetterTopic)
	for _, o := range t.facts.Outputs {
		names = append(names, o.Topic)
	}
	for _, name := range names {
		if log, exists := c.topics[name]; exists {
			facts.Outputs.Track(name, log.ID, log.ends)
		}
	}
	for _, g := range t.facts.Globals {
		if log, exists := c.topics[g.Topic]; exists {
			facts.Globals.Track(g.Topic, log.ID, log.ends)
		}
	}
	for _, in := range t.inputs {
		for _, earlier := range t.facts.Void {
			if earlier.TopicPartition == in.TopicPartition && in.position < earlier.End {
				earlier.End = min(earlier.End, c.topics[in.Topic].shared(in.id, in.Partition))
				facts.Void = append(facts.Void, earlier)
			}
		}
		if in.void.End > 0 {
			facts.Void = append(facts.Void, in.void)
		}
	}
	return facts
}
