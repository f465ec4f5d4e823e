package sharestate

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/coordinator"
	"odradek/core/coordinator/sharestate/record"
	"odradek/core/kafka"
	"odradek/core/wire"
)

// decide returns the record of an operation, or nil, and its outcome. It changes nothing.
func (c *Coordinator) decide(now kafka.Timestamp, op *Operation) (coordinator.Record, Outcome) {
	if problem := validate(op); problem != "" {
		return nil, Failure(kafka.ErrInvalidRequest, problem)
	}
	p, _ := c.partitions.Get(op.Key)
	switch {
	case op.API == kmsg.WriteShareGroupState:
		return c.write(now, p, op)
	case op.API == kmsg.ReadShareGroupState:
		return read(p, op)
	case p == nil && !c.options.Exists(op.Key.Partition):
		return nil, Failure(kafka.ErrUnknownTopicOrPartition,
			"This server does not host this topic-partition.")
	case op.API == kmsg.InitializeShareGroupState:
		return initialize(now, p, op)
	case op.API == kmsg.ReadShareGroupStateSummary:
		return nil, summary(p)
	case p == nil:
		return nil, Outcome{} // nothing to delete
	}
	return &record.Snapshot{Key: op.Key}, Outcome{}
}

// validate runs the checks that do not depend on the state, and returns an error message or "".
func validate(op *Operation) string {
	switch {
	case op.Key.Partition.Partition < 0:
		return "The partition id cannot be a negative number."
	case op.Key.Group == "" || len(op.Key.Group) > wire.TextBytesMax:
		return "The group ID is empty or too long."
	case op.StartOffset < kafka.NoOffset:
		return "The start offset must be at least -1."
	}
	for _, r := range op.Ranges {
		stored := r.State == record.Available ||
			record.Acknowledged <= r.State && r.State <= record.Archived
		if !stored || !r.ValidOffsets() || r.DeliveryCount < 0 {
			return "A state batch has an invalid offset range, delivery state or delivery count."
		}
	}
	return ""
}

// initialize starts a new state epoch. A request for the current epoch is a retry or a delayed
// duplicate, and must not discard the progress made since the original.
func initialize(now kafka.Timestamp, p *partition, op *Operation) (coordinator.Record, Outcome) {
	state := &record.State{StateEpoch: op.StateEpoch, Created: now, Written: now}
	if state.StartOffset = op.StartOffset; op.StartOffset == kafka.NoOffset {
		state.DeliveryCompleteCount = record.UnknownCount
	}
	switch {
	case p == nil:
	case op.StateEpoch == NoStateEpoch, op.StateEpoch > p.StateEpoch,
		op.StateEpoch == p.StateEpoch && op.Overwrite:
		state.SnapshotEpoch, state.StateEpoch = p.SnapshotEpoch+1, max(p.StateEpoch, op.StateEpoch)
	case op.StateEpoch == p.StateEpoch:
		return nil, Outcome{}
	default:
		return nil, fencedStateEpoch()
	}
	return &record.Snapshot{Key: op.Key, Value: state}, Outcome{}
}

// read returns the state, and stores a new leader's epoch so that earlier leaders cannot change it.
func read(p *partition, op *Operation) (coordinator.Record, Outcome) {
	switch {
	case p == nil:
		return nil, uninitialized("Read")
	case p.fences(op.LeaderEpoch):
		return nil, fencedLeaderEpoch()
	}
	outcome := summary(p)
	outcome.Ranges = slices.Clone(p.Ranges)
	if op.LeaderEpoch <= p.LeaderEpoch {
		return nil, outcome
	}
	update := &record.Update{Key: op.Key, Value: p.Progress}
	update.Value.LeaderEpoch, update.Value.Ranges = op.LeaderEpoch, nil
	return update, outcome
}

func summary(p *partition) Outcome {
	if p == nil {
		return Outcome{StartOffset: kafka.NoOffset, DeliveryCompleteCount: record.UnknownCount}
	}
	return Outcome{StateEpoch: p.StateEpoch, LeaderEpoch: p.LeaderEpoch, StartOffset: p.StartOffset,
		DeliveryCompleteCount: p.DeliveryCompleteCount}
}

// write returns an update record. It returns a snapshot instead if one is due, or if replaying the
// update would give a different state.
//
// Any state epoch mismatch is fenced. A higher epoch comes from a leader that read the state of a
// group that has since been deleted.
func (c *Coordinator) write(now kafka.Timestamp, p *partition, op *Operation) (
	coordinator.Record, Outcome) {
	switch {
	case p == nil:
		return nil, uninitialized("Write")
	case p.fences(op.LeaderEpoch):
		return nil, fencedLeaderEpoch()
	case op.StateEpoch != NoStateEpoch && op.StateEpoch != p.StateEpoch:
		return nil, fencedStateEpoch()
	}
	next := p.Progress
	switch {
	case op.StartOffset > p.StartOffset:
		next.StartOffset, next.DeliveryCompleteCount = op.StartOffset, op.DeliveryCompleteCount
	case op.StartOffset == p.StartOffset || op.StartOffset == kafka.NoOffset:
		next.DeliveryCompleteCount = max(p.DeliveryCompleteCount, op.DeliveryCompleteCount)
	}
	next.Ranges = trim(normalize(op.Ranges, writeOrder), next.StartOffset)

	limit := c.rangeLimit(op.Key)
	// Every merged boundary comes from an input, so merging at most doubles the number of ranges.
	mayOverflow := 2*(len(p.Ranges)+len(next.Ranges)) > limit
	snapshot := p.updates >= c.options.UpdatesPerSnapshot() || len(next.Ranges) > limit ||
		ordersDisagree(p.Ranges, next.Ranges)
	var merged []record.Range
	if snapshot || mayOverflow {
		merged = trim(merge(nil, p.Ranges, next.Ranges, writeOrder), next.StartOffset)
	}
	switch {
	case len(merged) > limit:
		return nil, Failure(kafka.ErrMessageTooLarge, "The share partition has too many state batches.")
	case !snapshot:
		return &record.Update{Key: op.Key, Value: next}, Outcome{}
	}
	next.SnapshotEpoch, next.Ranges = p.SnapshotEpoch+1, merged
	return &record.Snapshot{Key: op.Key, Value: &record.State{Progress: next,
		StateEpoch: p.StateEpoch, Created: now, Written: now}}, Outcome{}
}

func (p *partition) fences(epoch kafka.LeaderEpoch) bool {
	return epoch != kafka.NoLeaderEpoch && epoch < p.LeaderEpoch
}

func uninitialized(operation string) Outcome {
	return Failure(kafka.ErrInvalidRequest,
		operation+" operation on uninitialized share partition not allowed.")
}

func fencedLeaderEpoch() Outcome {
	return Failure(kafka.ErrFencedLeaderEpoch,
		"The leader epoch in the request is older than the epoch on the broker.")
}

func fencedStateEpoch() Outcome {
	return Failure(kafka.ErrFencedStateEpoch, "The share coordinator rejected the request because "+
		"the share-group state epoch did not match.")
}
