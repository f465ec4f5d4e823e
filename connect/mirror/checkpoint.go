package mirror

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/connect"
	"odradek/netio/wait"
)

// checkpointer is a task of the Checkpoint connector. It works in rounds, and handles a few groups
// in each Poll. It stores no offsets, and starts from the checkpoints of its predecessor.
type checkpointer struct {
	translator
	topic                     string
	include, exclude          patterns
	refreshGroups, emit, sync schedule
	groups                    map[string]*group
	failed                    failedParts
	// stored has the checkpoints of the task's groups at its start, until each group is listed.
	stored map[string]nextOffsets

	// The current round.
	remaining         []*group
	emitting, syncing bool
}

// group is one of a task's consumer groups.
type group struct {
	name    string
	emitted map[connect.TopicPartition]checkpoint
	records []connect.Record // for the current Poll
	// reached has the highest offsets that the group is known to have had in the target.
	reached nextOffsets
	copies  map[mapID]copiedRange // see skipCopies
	// err is the result of the latest attempt, which ended at attempted.
	err       error
	attempted time.Time
}

func openCheckpointer(ctx context.Context, task *connect.Task) (connect.Source, error) {
	if !task.Config.Bool("enabled") {
		return idle{}, nil
	}
	ctx, cancel := withAdminTimeout(ctx, task)
	defer cancel()
	l, err := openLink(ctx, task)
	if err != nil {
		return nil, err
	}
	c := &checkpointer{
		translator:    translator{link: l},
		failed:        failedParts{},
		stored:        map[string]nextOffsets{},
		topic:         l.names.sourceAlias + l.names.checkpointSuffix(),
		include:       patternsOf(task.Config, "groups"),
		exclude:       patternsOf(task.Config, "groups.exclude"),
		refreshGroups: newSchedule(task.Config, "refresh.groups"),
		emit:          newSchedule(task.Config, "emit.checkpoints"),
		sync:          newSchedule(task.Config, "sync.group.offsets"),
	}
	if c.emit.enabled {
		err := ensureOwnTopic(ctx, task, l.target, c.topic, "checkpoints")
		if err == nil && c.sync.enabled {
			err = c.readCheckpoints(ctx)
		}
		if err != nil {
			return nil, errors.Join(err, l.Close())
		}
	}
	if l.names.identity {
		denied, _ := l.source.Unauthorized(ctx, []string{mapTopic}) // only the warning depends on it
		if len(denied) > 0 {
			task.Logger.Warn("translated offsets can skip records that were produced in the target; "+
				"if a mirror copies those to the source, grant Read on the source's topic", "topic", mapTopic)
		}
	}
	return c, nil
}

// Poll implements connect.Source.
func (c *checkpointer) Poll(ctx context.Context) (connect.Batch, error) {
	if len(c.remaining) == 0 {
		return connect.Batch{}, c.startRound(ctx)
	}
	groups := c.remaining[:min(len(c.remaining), parallelism)]
	c.remaining = c.remaining[len(groups):]
	var batch connect.Batch
	for i, err := range eachInParallel(groups,
		func(g *group) error { return c.checkpointGroup(ctx, g) }) {
		g := groups[i]
		batch.Records = append(batch.Records, g.records...)
		g.records, g.err, g.attempted = nil, err, time.Now()
	}
	if len(c.remaining) == 0 && ctx.Err() == nil {
		c.report()
	}
	return batch, ctx.Err()
}

func (c *checkpointer) report() {
	problems := map[string]error{}
	for _, m := range c.mirrors {
		problems[partitionPart(m.TopicPartition)] = m.err
	}
	for _, g := range c.groups {
		if g.err != nil {
			problems["group "+g.name] = fmt.Errorf(
				"%w; check the group's coordinator and ACLs, or add it to groups.exclude", g.err)
		}
	}
	c.failed.replace(c.task, problems)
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
	// Failed groups may time out again, so they come last and take turns.
	var failed []*group
	for _, name := range slices.Sorted(maps.Keys(c.groups)) {
		if g := c.groups[name]; g.err == nil {
			c.remaining = append(c.remaining, g)
		} else {
			failed = append(failed, g)
		}
	}
	slices.SortFunc(failed, func(a, b *group) int { return a.attempted.Compare(b.attempted) })
	c.remaining = append(c.remaining, failed[:min(len(failed), parallelism)]...)
	if err := c.refresh(ctx); err != nil {
		return err
	}
	c.report()
	return nil
}

func (c *checkpointer) listGroups(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	groups := map[string]*group{}
	listed, err := c.source.Admin.ListGroups(ctx)
	if partial, ok := errors.AsType[*kadm.ShardErrors](err); ok && !partial.AllFailed {
		c.task.Logger.Warn("cannot list the groups of some source brokers", "error", err)
		maps.Copy(groups, c.groups)
	} else if err != nil {
		return fmt.Errorf("list the source cluster's groups: %w", err)
	}
	for name, g := range listed {
		if g.ProtocolType != "share" && c.include.match(name) && !c.exclude.match(name) &&
			owns(c.task, name, 0) {
			groups[name] = cmp.Or(c.groups[name],
				&group{name: name, reached: c.stored[name], copies: map[mapID]copiedRange{}})
			delete(c.stored, name)
		}
	}
	c.groups = groups
	return nil
}

// checkpointGroup translates a group's offsets, and adds a record to it for each changed
// checkpoint. The records are valid even if it returns an error.
func (c *checkpointer) checkpointGroup(ctx context.Context, g *group) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	offsets, err := c.source.Admin.FetchOffsets(ctx, g.name)
	if err != nil && !errors.Is(err, kerr.GroupIDNotFound) {
		return fmt.Errorf("fetch source offsets: %w", err)
	}
	checkpoints := map[connect.TopicPartition]checkpoint{}
	search, cancelSearch := context.WithTimeout(ctx, requestTimeout/2) // leaves time to commit
	defer cancelSearch()
	for _, o := range offsets.Sorted() {
		if point, ok := c.translate(search, g, o.Offset); ok && o.Err == nil {
			checkpoints[point.TopicPartition] = point
			if c.emitting && point != g.emitted[point.TopicPartition] {
				g.records = append(g.records, c.record(g.name, point))
			}
		}
	}
	if c.emitting {
		g.emitted = checkpoints
	}
	if !c.syncing || len(checkpoints) == 0 {
		return offsets.Error()
	}
	return errors.Join(offsets.Error(), c.advance(ctx, g, checkpoints))
}

// advance moves a group's offsets forward in the target cluster. There is no race with a joining
// consumer, because the coordinator rejects a commit without a member ID while the group has
// members.
//
// A group that is before an offset that it has reached was rewound. It stays there until it passes
// that offset in the source, whose offset may be just the opposite mirror's translation.
func (c *checkpointer) advance(
	ctx context.Context, g *group, checkpoints map[connect.TopicPartition]checkpoint,
) error {
	current, err := c.target.Admin.FetchOffsets(ctx, g.name)
	if err = cmp.Or(err, current.Error()); err != nil && !errors.Is(err, kerr.GroupIDNotFound) {
		return fmt.Errorf("fetch target offsets: %w", err)
	}
	var offsets kadm.Offsets
	if g.reached == nil {
		g.reached = nextOffsets{}
	}
	for p, point := range checkpoints {
		if o, ok := current.Lookup(p.Topic, p.Partition); ok && o.At >= 0 {
			g.reached[p] = max(g.reached[p], o.At)
		} else { // the offset has expired, or its topic was recreated
			g.reached[p] = connect.NoOffset
		}
		if g.reached[p] < point.downstream {
			offsets.Add(kadm.Offset{Topic: point.Topic, Partition: point.Partition,
				At: point.downstream, LeaderEpoch: -1, Metadata: point.metadata})
		}
	}
	if len(offsets) == 0 {
		return nil
	}
	committed, err := c.target.Admin.CommitOffsets(ctx, g.name, offsets)
	committed.Each(func(o kadm.OffsetResponse) {
		if o.Err == nil {
			g.reached[connect.TopicPartition{Topic: o.Topic, Partition: o.Partition}] = o.At
		}
	})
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

// readCheckpoints fills stored. It does without the checkpoints that it cannot read, because they
// matter only to a group that was rewound.
func (c *checkpointer) readCheckpoints(ctx context.Context) error {
	if !c.target.Topics.Has(c.topic) {
		return nil
	}
	err := c.target.Log(c.topic, 0).Scan(ctx, 0, func(r *kgo.Record) {
		const offsetAt = 2 + 8 // after the version and the source offset
		group, key := cutString(r.Key)
		topic, key := cutString(key)
		if len(key) != 4 || len(r.Value) < offsetAt+8 || !owns(c.task, group, 0) {
			return
		}
		p := connect.TopicPartition{Topic: topic, Partition: int32(binary.BigEndian.Uint32(key))}
		if c.stored[group] == nil {
			c.stored[group] = nextOffsets{}
		}
		c.stored[group][p] = int64(binary.BigEndian.Uint64(r.Value[offsetAt:]))
	})
	if err == nil || errors.Is(err, kerr.TopicAuthorizationFailed) ||
		errors.Is(err, kerr.UnstableOffsetCommit) {
		return nil
	}
	return fmt.Errorf("read topic %s: %w", c.topic, err)
}

func appendString(dst []byte, s string) []byte {
	return append(binary.BigEndian.AppendUint16(dst, uint16(len(s))), s...)
}

// cutString reverses appendString. The rest of a malformed input is empty.
func cutString(src []byte) (s string, rest []byte) {
	if len(src) < 2 {
		return "", nil
	}
	end := min(2+int(binary.BigEndian.Uint16(src)), len(src))
	return string(src[2:end]), src[end:]
}
