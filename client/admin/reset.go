package admin

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"odradek/core/protocol/unread"
)

// ResetRequest is the input of PlanReset.
type ResetRequest struct {
	// Group supplies the committed offsets.
	Group *Group
	// Partitions must list every partition explicitly.
	Partitions Assignment
	Rule       ResetRule
	// Offsets are the new offsets for ResetToListed.
	Offsets kadm.Offsets
}

// OffsetReset is the planned reset of one partition.
type OffsetReset struct {
	Topic     string
	Partition int32
	Committed int64 // -1 if there is none
	Offset    int64 // the new offset
	// Log has Markers only after lag.AddMarkers.
	unread.Log
	// Note explains why Offset differs from the requested offset.
	Note string
	// Err is set if the rule does not apply to this partition. Offset is then invalid.
	Err error
}

// Skipped returns the number of offsets that the group has left to read, and will not read.
func (r OffsetReset) Skipped() int64 { return r.Between(r.Committed, r.Offset) }

// Repeated returns the number of offsets that the group will read again.
func (r OffsetReset) Repeated() int64 { return r.Between(r.Offset, r.Committed) }

// PlanReset computes the new offset of each partition. It commits nothing.
func PlanReset(ctx context.Context, adm *kadm.Client, r ResetRequest) ([]OffsetReset, error) {
	if len(r.Partitions) == 0 {
		return nil, nil // kadm would list every topic
	}
	logs := listLogOffsets(ctx, adm, r.Partitions.topics(), r.Rule)
	committed := map[partitionKey]int64{}
	for _, p := range r.Group.Partitions {
		committed[partitionKey{p.Topic, p.Partition}] = p.Committed
	}
	var plan []OffsetReset
	for _, t := range r.Partitions {
		for _, partition := range t.Partitions {
			p, err := logs.lookup(t.Topic, partition)
			if err != nil {
				return nil, err
			}
			if offset, ok := committed[partitionKey{t.Topic, partition}]; ok {
				p.committed = offset
			}
			rule := r.Rule
			if rule.Kind == ResetToListed {
				rule.Value = r.Offsets[t.Topic][partition].At
			}
			reset := OffsetReset{Topic: t.Topic, Partition: partition, Committed: p.committed,
				Log: unread.Log{Start: p.start, End: p.end}}
			reset.Offset, reset.Note, reset.Err = rule.resolve(p)
			plan = append(plan, reset)
		}
	}
	var end int64
	for _, reset := range plan {
		end = max(end, reset.End)
	}
	return plan, r.Rule.checkNotATime(end)
}

// CommitReset commits the offsets of a plan and returns the result for each partition, sorted. The
// error is kerr.NonEmptyGroup if the group has members.
func CommitReset(
	ctx context.Context, adm *kadm.Client, group string, plan []OffsetReset,
) ([]kadm.OffsetResponse, error) {
	offsets := kadm.Offsets{}
	for _, r := range plan {
		offsets.AddOffset(r.Topic, r.Partition, r.Offset, -1)
	}
	if err := CheckOffsetChange(ctx, adm, offsets.TopicsSet()); err != nil {
		return nil, err
	}
	responses, err := adm.CommitOffsets(ctx, group, offsets)
	responses.Each(func(response kadm.OffsetResponse) {
		if errors.Is(response.Err, kerr.UnknownMemberID) {
			err = kerr.NonEmptyGroup
		}
	})
	return responses.Sorted(), err
}

// ExistingPartitions returns all partitions of a group's topics, and the names of the topics that
// have been deleted. For a rule that is relative to the committed offset, it omits the partitions
// that have none.
func ExistingPartitions(
	ctx context.Context, adm *kadm.Client, g *Group, rule ResetRule,
) (existing Assignment, deleted []string, err error) {
	if len(g.Partitions) == 0 {
		return nil, nil, nil
	}
	set := kadm.TopicsSet{}
	for _, p := range g.Partitions {
		set.Add(p.Topic, p.Partition)
	}
	metadata, err := adm.Metadata(ctx, set.Topics()...)
	if err != nil {
		return nil, nil, wrap("fetch topic metadata", err)
	}
	for _, t := range AssignmentOf(set) {
		if errors.Is(metadata.Topics[t.Topic].Err, kerr.UnknownTopicOrPartition) {
			deleted = append(deleted, t.Topic)
			continue
		}
		all := metadata.Topics[t.Topic].Partitions
		if len(all) > 0 && rule.Kind != ResetToCurrent && rule.Kind != ResetByShift {
			t.Partitions = slices.Sorted(maps.Keys(all))
		}
		existing = append(existing, t)
	}
	return existing, deleted, nil
}

// logOffsets holds the ListOffsets responses that a reset needs.
type logOffsets struct {
	start, end, byTime kadm.ListedOffsets
	// err is the reason why partitions are missing from the responses. It is reported only if the
	// reset includes such a partition.
	err error
}

func listLogOffsets(
	ctx context.Context, adm *kadm.Client, topics []string, rule ResetRule,
) (l logOffsets) {
	var startErr, endErr error
	l.start, startErr = adm.ListStartOffsets(ctx, topics...)
	l.end, endErr = adm.ListEndOffsets(ctx, topics...)
	l.byTime = l.end
	if rule.Kind == ResetToTime {
		l.byTime, l.err = adm.ListOffsetsAfterMilli(ctx, max(0, rule.Value), topics...)
	}
	l.err = cmp.Or(startErr, endErr, l.err)
	return l
}

func (l logOffsets) lookup(topic string, partition int32) (partitionOffsets, error) {
	var at [3]int64
	for i, listed := range []kadm.ListedOffsets{l.start, l.end, l.byTime} {
		found, ok := listed.Lookup(topic, partition)
		if !ok || found.Err != nil {
			return partitionOffsets{}, PartitionError(topic, partition,
				cmp.Or(found.Err, l.err, ErrMissingResult))
		}
		at[i] = found.Offset
	}
	return partitionOffsets{start: at[0], end: at[1], byTime: at[2], committed: -1}, nil
}
