package sharestate

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/coordinator"
	"odradek/core/coordinator/sharestate/record"
	"odradek/core/kafka"
	"odradek/core/wire"
)

// decide returns the record to write for an operation, or nil if there is none, and the operation's
// outcome. It changes nothing.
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
		if p == nil && !c.admits(op.Key) {
			return nil, Failure(kafka.ErrPolicyViolation,
				"The share coordinator has reached client.state.max.bytes.")
		}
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
	writes := op.API == kmsg.WriteShareGroupState
	switch {
	case op.Key.Partition.Partition < 0:
		return "The partition id cannot be a negative number."
	case op.LeaderEpoch < 0 && (writes || op.API == kmsg.ReadShareGroupState):
		return "The leader epoch cannot be a negative number."
	case op.StateEpoch < 0 && (writes || op.API == kmsg.InitializeShareGroupState):
		return "The state epoch cannot be a negative number."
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
	case op.StateEpoch > p.StateEpoch, op.StateEpoch == p.StateEpoch && op.Overwrite:
		state.SnapshotEpoch = p.SnapshotEpoch + 1
	case op.StateEpoch == p.StateEpoch:
		return nil, Outcome{}
	default:
		return nil, fencedStateEpoch()
	}
	return &record.Snapshot{Key: op.Key, Value: state}, Outcome{}
}

// read returns the share partition's state. If the request has a higher leader epoch, read also
// returns a record that stores this epoch, so that earlier leaders can no longer write.
func read(p *partition, op *Operation) (coordinator.Record, Outcome) {
	switch {
	case p == nil:
		return nil, uninitialized("Read")
	case op.LeaderEpoch < p.LeaderEpoch:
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

// write returns an update record. It returns a snapshot instead if one is due, or if replay would
// merge the update's ranges differently than a write does (see ordersDisagree).
//
// A write is fenced if its state epoch is lower or higher than the stored one. A higher epoch means
// that the leader read the state before the group was deleted and recreated.
func (c *Coordinator) write(now kafka.Timestamp, p *partition, op *Operation) (
	coordinator.Record, Outcome) {
	switch {
	case p == nil:
		return nil, uninitialized("Write")
	case op.LeaderEpoch < p.LeaderEpoch:
		return nil, fencedLeaderEpoch()
	case op.StateEpoch != p.StateEpoch:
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
	// Each boundary of a merged range is a boundary of an input range, so the merge has at most twice
	// as many ranges as its inputs together.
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

func uninitialized(operation string) Outcome {
	return Failure(kafka.ErrInvalidRequest,
		operation+" operation on uninitialized share partition not allowed.")
}

func fencedLeaderEpoch() Outcome {
	return Failure(kafka.ErrFencedLeaderEpoch,
		"The leader epoch in the request is older than the epoch on the broker.")
}

func fencedStateEpoch() Outcome {
	return Failure(kafka.ErrFencedStateEpoch,
		"The coordinator rejected the request because the state epoch did not match.")
}
