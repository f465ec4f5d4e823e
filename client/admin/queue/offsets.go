package queue

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"odradek/client/admin"
)

// startOffsets returns the start offset and lag of every share partition of a group. A partition
// can have an error. An unknown group has no partitions.
func (c *Client) startOffsets(ctx context.Context, name string) (kadm.ShareOffsets, error) {
	var offsets kadm.ShareOffsets
	err := retry(ctx, func() error {
		groups, err := c.adm.DescribeShareGroupOffsets(ctx, name)
		group, found := groups[name]
		if !found {
			return cmp.Or(err, admin.ErrMissingResult)
		}
		offsets = group.Offsets
		return group.Err
	})
	if errors.Is(err, kerr.GroupIDNotFound) {
		return nil, nil
	}
	return offsets, wrap("fetch the start offsets of "+name, err)
}

// Topics returns the topics for which a queue has delivery state, sorted.
func (c *Client) Topics(ctx context.Context, name string) ([]string, error) {
	if _, err := c.group(ctx, name); err != nil {
		return nil, err
	}
	offsets, err := c.startOffsets(ctx, name)
	return slices.Sorted(maps.Keys(offsets)), err
}

// IsEmpty reports whether a queue is known to have no unfinished job in the topics.
func (c *Client) IsEmpty(ctx context.Context, name string, topics []string) (bool, error) {
	offsets, err := c.startOffsets(ctx, name)
	if err != nil {
		return false, err
	}
	starts, err := c.adm.ListStartOffsets(ctx, topics...)
	ends, endsErr := c.adm.ListEndOffsets(ctx, topics...)
	if err = cmp.Or(err, endsErr, starts.Error(), ends.Error()); err != nil {
		return false, wrap("list offsets", err)
	}
	empty := true
	ends.Each(func(end kadm.ListedOffset) {
		o, found := offsets[end.Topic][end.Partition]
		empty = empty && found && newPartition(o, starts, ends).Backlog == 0
	})
	return empty, nil
}

// initialize sets the start offsets of a topic, and creates the group if necessary.
func (c *Client) initialize(ctx context.Context, name, topic string, from admin.ResetRule) error {
	detail, err := c.topic(ctx, topic)
	if err != nil {
		return err
	}
	plan, err := admin.PlanReset(ctx, c.adm, admin.ResetRequest{Group: &admin.Group{}, Rule: from,
		Partitions: admin.Assignment{{Topic: topic, Partitions: detail.Partitions.Numbers()}}})
	if err != nil {
		return err
	}
	return c.Reset(ctx, name, plan)
}

// PlanReset computes new start offsets for an idle queue. An empty selection means all of the
// queue's partitions. It changes nothing.
func (c *Client) PlanReset(
	ctx context.Context, name string, selection admin.Assignment, rule admin.ResetRule,
) ([]admin.OffsetReset, error) {
	group, err := c.group(ctx, name)
	if err = cmp.Or(err, requireIdle("reset queue "+name, group)); err != nil {
		return nil, err
	}
	offsets, err := c.startOffsets(ctx, name)
	if err != nil {
		return nil, err
	}
	current, all := &admin.Group{}, kadm.TopicsSet{}
	for _, o := range sortedOffsets(offsets) {
		all.Add(o.Topic, o.Partition)
		if o.Err == nil {
			current.Partitions = append(current.Partitions,
				admin.GroupPartition{Topic: o.Topic, Partition: o.Partition, Committed: o.StartOffset})
		}
	}
	if len(selection) == 0 {
		selection = admin.AssignmentOf(all)
	}
	return admin.PlanReset(ctx, c.adm,
		admin.ResetRequest{Group: current, Partitions: selection, Rule: rule})
}

// Reset sets start offsets and discards the delivery state of those partitions.
func (c *Client) Reset(ctx context.Context, name string, plan []admin.OffsetReset) error {
	op := "set the start offsets of " + name
	offsets := kadm.Offsets{}
	for _, r := range plan {
		if r.Err != nil {
			return wrap(op, r.Err)
		}
		offsets.AddOffset(r.Topic, r.Partition, r.Offset, -1)
	}
	if err := admin.CheckOffsetChange(ctx, c.adm, offsets.TopicsSet()); err != nil {
		return err
	}
	applied := false
	err := retry(ctx, func() error {
		results, err := c.adm.AlterShareGroupOffsets(ctx, name, offsets)
		for _, r := range plan {
			failure, listed := results[r.Topic][r.Partition]
			applied = applied || listed && failure == nil
			err = cmp.Or(err, failure)
		}
		return err
	})
	return admin.PartialIf(applied, wrap(op, err))
}

func sortedOffsets(offsets kadm.ShareOffsets) (sorted []kadm.ShareOffset) {
	for _, topic := range slices.Sorted(maps.Keys(offsets)) {
		for _, partition := range slices.Sorted(maps.Keys(offsets[topic])) {
			sorted = append(sorted, offsets[topic][partition])
		}
	}
	return sorted
}
