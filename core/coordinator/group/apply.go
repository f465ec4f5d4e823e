package group

import (
	"errors"

	"odradek/core/coordinator/group/record"
	"odradek/core/kafka"
)

// Parse implements coordinator.Machine.
func (c *Coordinator) Parse(key, value []byte) (record.Record, error) {
	r, err := record.Parse(key, value)
	if errors.Is(err, record.ErrUnknown) {
		return nil, nil
	}
	return r, err
}

// Apply implements coordinator.Machine. A compacted log may lack any superseded record, so Apply
// accepts tombstones for unknown keys and members of groups that do not exist yet.
func (c *Coordinator) Apply(r record.Record) {
	switch r := r.(type) {
	case *record.OffsetCommit:
		c.applyOffsetCommit(r)
	case *record.GroupMetadata:
		c.applyGroupMetadata(r)
		c.recount(r.Group)
	case record.ShareRecord:
		c.applyShare(r)
		c.recount(r.ShareGroup())
	case record.Streams:
		c.applyStreams(r)
	default:
		c.applyConsumerRecord(r)
	}
}

// ApplyOpen is Apply for a record of a producer's open transaction.
func (c *Coordinator) ApplyOpen(producer kafka.ProducerID, r record.Record) {
	commit, ok := r.(*record.OffsetCommit)
	if !ok {
		c.Apply(r) // only offset commits are written in transactions
		return
	}
	c.offsets.ApplyOpen(producer, commit)
	c.ensureGroupForOffset(commit)
}

// ApplyEnd applies a producer's transaction marker.
func (c *Coordinator) ApplyEnd(producer kafka.ProducerID, committed bool) {
	c.offsets.End(producer, committed)
}

func (c *Coordinator) applyOffsetCommit(r *record.OffsetCommit) {
	c.offsets.Apply(r)
	c.ensureGroupForOffset(r)
}

// ensureGroupForOffset creates an empty classic group for an offset that has no group.
func (c *Coordinator) ensureGroupForOffset(r *record.OffsetCommit) {
	if r.Value != nil && c.group(r.Group) == nil {
		c.newClassic(r.Group, kafka.NoTimestamp)
		c.recount(r.Group)
	}
}

// applyGroupMetadata applies a classic group's record, which stores a generation or is a tombstone.
func (c *Coordinator) applyGroupMetadata(r *record.GroupMetadata) {
	g := c.classic(r.Group)
	if r.Value != nil {
		if g == nil {
			if old := c.group(r.Group); old != nil {
				old.Retire()
			}
			g = c.newClassic(r.Group, kafka.NoTimestamp)
		}
		g.Apply(r.Value)
		return
	}
	if g == nil {
		return
	}
	g.Retire()
	c.groups.Delete(r.Group)
	if c.offsets.Has(r.Group) {
		// The group still has offsets, which happens if it is changing type or the log was compacted.
		// Offsets must belong to a group, so create an empty one.
		c.newClassic(r.Group, kafka.NoTimestamp)
	}
}
