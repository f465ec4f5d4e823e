package mirror

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"odradek/connect"
	"odradek/internal/base/wait"
)

// checkpointer is a task of the Checkpoint connector. It works in rounds, and handles one group in
// each Poll. It stores no offsets: every round starts from the state of the two clusters.
type checkpointer struct {
	translator
	topic                     string
	include, exclude          patterns
	refreshGroups, emit, sync schedule
	// groups holds the task's groups, and the last checkpoints that it emitted for them.
	groups map[string]map[connect.TopicPartition]checkpoint

	// The current round.
	remaining         []string
	emitting, syncing bool
}

func openCheckpointer(ctx context.Context, task *connect.Task) (connect.Source, error) {
	ctx, cancel := withAdminTimeout(ctx, task)
	defer cancel()
	l, err := openLink(ctx, task)
	if err != nil {
		return nil, err
	}
	c := &checkpointer{
		translator:    translator{link: l},
		topic:         l.names.sourceAlias + l.names.checkpointSuffix(),
		include:       patternsOf(task.Config, "groups"),
		exclude:       patternsOf(task.Config, "groups.exclude"),
		refreshGroups: newSchedule(task.Config, "refresh.groups"),
		emit:          newSchedule(task.Config, "emit.checkpoints"),
		sync:          newSchedule(task.Config, "sync.group.offsets"),
	}
	if c.emit.enabled {
		replicas := task.Config.Int("checkpoints.topic.replication.factor")
		if err := l.target.createCompactedTopic(ctx, c.topic, replicas); err != nil {
			return nil, errors.Join(err, l.Close())
		}
	}
	return c, nil
}

// Poll implements connect.Source.
func (c *checkpointer) Poll(ctx context.Context) (connect.Batch, error) {
	if len(c.remaining) == 0 {
		return connect.Batch{}, c.startRound(ctx)
	}
	group := c.remaining[0]
	c.remaining = c.remaining[1:]
	records, err := c.checkpointGroup(ctx, group)
	if err != nil && ctx.Err() == nil { // one group must not hold up the others
		c.task.Logger.Warn("cannot mirror a group's offsets, retrying; check its coordinator and ACLs "+
			"in both clusters", "group", group, "error", err)
	}
	return connect.Batch{Records: records}, ctx.Err()
}

// startRound starts a round if one is due, and otherwise waits briefly.
func (c *checkpointer) startRound(ctx context.Context) error {
	listing := c.refreshGroups.due() || c.groups == nil
	if c.emitting, c.syncing = c.emit.due(), c.sync.due(); !listing && !c.emitting && !c.syncing {
		wait.Sleep(ctx, pollTimeout)
		return ctx.Err()
	}
	ctx, cancel := withAdminTimeout(ctx, c.task)
	defer cancel()
	if listing {
		if err := c.listGroups(ctx); err != nil || !c.emitting && !c.syncing {
			return err
		}
	}
	c.remaining = slices.Sorted(maps.Keys(c.groups))
	return c.refresh(ctx)
}

func (c *checkpointer) listGroups(ctx context.Context) error {
	listed, err := c.source.admin.ListGroups(ctx)
	if err != nil {
		return fmt.Errorf("list the source cluster's groups: %w", err)
	}
	groups := map[string]map[connect.TopicPartition]checkpoint{}
	for name, group := range listed {
		if group.ProtocolType != "share" && c.include.match(name) && !c.exclude.match(name) &&
			owns(c.task, name, 0) {
			groups[name] = c.groups[name]
		}
	}
	c.groups = groups
	return nil
}

// checkpointGroup translates a group's offsets, and returns a record for each changed checkpoint.
// The records are valid even if it also returns an error.
func (c *checkpointer) checkpointGroup(
	ctx context.Context, group string,
) (records []connect.Record, _ error) {
	ctx, cancel := withAdminTimeout(ctx, c.task)
	defer cancel()
	offsets, err := c.source.admin.FetchOffsets(ctx, group)
	if err != nil && !errors.Is(err, kerr.GroupIDNotFound) {
		return nil, fmt.Errorf("fetch source offsets: %w", err)
	}
	checkpoints := map[connect.TopicPartition]checkpoint{}
	for _, o := range offsets.Sorted() {
		if point, ok := c.translate(o.Offset); ok && o.Err == nil {
			checkpoints[point.TopicPartition] = point
			if c.emitting && point != c.groups[group][point.TopicPartition] {
				records = append(records, c.record(group, point))
			}
		}
	}
	if c.emitting {
		c.groups[group] = checkpoints
	}
	if !c.syncing || len(checkpoints) == 0 {
		return records, offsets.Error()
	}
	return records, errors.Join(offsets.Error(), c.advance(ctx, group, checkpoints))
}

// advance moves a group's offsets forward in the target cluster. There is no race with a joining
// consumer, because the coordinator rejects a commit without a member ID while the group has
// members.
func (c *checkpointer) advance(
	ctx context.Context, group string, checkpoints map[connect.TopicPartition]checkpoint,
) error {
	current, err := c.target.admin.FetchOffsets(ctx, group)
	if err = cmp.Or(err, current.Error()); err != nil && !errors.Is(err, kerr.GroupIDNotFound) {
		return fmt.Errorf("fetch target offsets: %w", err)
	}
	var offsets kadm.Offsets
	for _, point := range checkpoints {
		if o, ok := current.Lookup(point.Topic, point.Partition); !ok || o.At < point.downstream {
			offsets.Add(kadm.Offset{Topic: point.Topic, Partition: point.Partition,
				At: point.downstream, LeaderEpoch: -1, Metadata: point.metadata})
		}
	}
	if len(offsets) == 0 {
		return nil
	}
	committed, err := c.target.admin.CommitOffsets(ctx, group, offsets)
	if err = cmp.Or(err, committed.Error()); err != nil && !errors.Is(err, kerr.UnknownMemberID) {
		return fmt.Errorf("commit target offsets: %w", err)
	}
	return nil
}

// record encodes a checkpoint in the format that Kafka's RemoteClusterUtils reads.
func (c *checkpointer) record(group string, point checkpoint) connect.Record {
	const version = 0
	key := appendString(appendString(nil, group), point.Topic)
	key = binary.BigEndian.AppendUint32(key, uint32(point.Partition))
	value := binary.BigEndian.AppendUint16(nil, version)
	value = binary.BigEndian.AppendUint64(value, uint64(point.upstream))
	value = binary.BigEndian.AppendUint64(value, uint64(point.downstream))
	return connect.Record{Topic: c.topic, HasPartition: true,
		Key: bytesValue(key), Value: bytesValue(appendString(value, point.metadata))}
}

func appendString(dst []byte, s string) []byte {
	return append(binary.BigEndian.AppendUint16(dst, uint16(len(s))), s...)
}
