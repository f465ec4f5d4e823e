package mirror

import (
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/connect"
)

// checkpoint is a group's position in a target partition.
type checkpoint struct {
	connect.TopicPartition
	upstream, downstream int64
	metadata             string
}

// translator turns source offsets into target offsets.
type translator struct {
	*link
	// forward is read from the target. With identity naming, reverse is read from the source, and
	// has the maps of a mirror in the opposite direction.
	forward, reverse mapReader
	mirrors          map[connect.TopicPartition]*mirrored
}

// mirrored is a source partition that has an offset map.
type mirrored struct {
	connect.TopicPartition
	id          mapID
	targetStart int64
	// err is the reason why offsets cannot be translated.
	err error
	// The latest check of the map's witnesses.
	checkedConnections int64
	checked            witnesses
}

// refresh reads the current topics and offset maps, and checks the maps against the logs.
func (t *translator) refresh(ctx context.Context) error {
	if err := t.listTopics(ctx); err != nil {
		return err
	}
	if err := t.forward.catchUp(ctx, t.target); err != nil {
		return err
	}
	if t.names.identity {
		if err := t.reverse.catchUp(ctx, t.source); err != nil {
			return err
		}
	}
	previous := t.mirrors
	t.mirrors = map[connect.TopicPartition]*mirrored{}
	var all []*mirrored
	for name, topic := range t.source.Topics {
		if !t.names.selects(name) {
			continue
		}
		for index := range topic.Partitions {
			m := &mirrored{TopicPartition: connect.TopicPartition{Topic: name, Partition: index},
				id: mapID{topic.ID, t.target.Topics[t.names.target(name)].ID, index}}
			if known := previous[m.TopicPartition]; known != nil && known.id == m.id {
				m = known
			}
			if t.forward.maps[m.id] != nil {
				t.mirrors[m.TopicPartition], all = m, append(all, m)
			}
		}
	}
	for i, err := range eachInParallel(all, func(m *mirrored) error { return t.check(ctx, m) }) {
		all[i].err = err
	}
	return nil
}

// check verifies that a map still describes both logs.
func (t *translator) check(ctx context.Context, m *mirrored) error {
	offsets := t.forward.maps[m.id]
	if _, diverged := errors.AsType[divergence](m.err); diverged && m.checked == offsets.witnesses &&
		m.checked != (witnesses{}) {
		return m.err
	}
	source, target := t.logs(m.TopicPartition)
	start, end, err := target.Bounds(ctx)
	if m.targetStart = start; err != nil {
		return readError("target", err)
	}
	last, _ := offsets.last()
	connections := t.source.Connections() + t.target.Connections()
	if m.err == nil && m.checkedConnections == connections && last.TargetEnd <= end {
		return nil
	}
	m.checkedConnections, m.checked = connections, offsets.witnesses
	if err = offsets.checkTarget(ctx, target, end); err == nil {
		err = offsets.Source.check(ctx, source)
	}
	if _, diverged := errors.AsType[divergence](err); diverged {
		return fmt.Errorf("cannot translate offsets: %w; follow the MirrorSourceConnector's error", err)
	} else if errors.Is(err, kerr.TopicAuthorizationFailed) {
		return nil // this connector does not require Read on the source's topics
	}
	return err
}

// translate converts a group's source offset to a checkpoint. It returns false if the partition is
// not mirrored, or its map is not valid.
func (t *translator) translate(ctx context.Context, g *group, o kadm.Offset) (checkpoint, bool) {
	m := t.mirrors[connect.TopicPartition{Topic: o.Topic, Partition: o.Partition}]
	if m == nil || m.err != nil || o.At < 0 {
		return checkpoint{}, false
	}
	offset := t.forward.maps[m.id].downstream(o.At)
	source, target := t.logs(m.TopicPartition)
	if reverse := t.reverse.inherited(target, source); reverse.found {
		// The target also has records that were produced there and mirrored to the source. The two logs
		// interleave the records differently, so use the earlier of the two translations to skip no
		// unread record.
		unread := min(reverse.upstream(min(o.At, reverse.targetKept)), reverse.sourceKept)
		offset = t.skipCopies(ctx, g, m, max(unread, m.targetStart), offset)
	}
	// Clamp the offset to the target's log start offset. A lower one would make the consumer reset, by
	// default to the end of the log.
	return checkpoint{connect.TopicPartition{Topic: t.names.target(o.Topic), Partition: o.Partition},
		o.At, max(offset, m.targetStart), o.Metadata}, true
}

// copiedRange is a range [start, end) of target offsets that has only this mirror's copies. closed
// is set if another record is at end.
type copiedRange struct {
	start, end int64
	closed     bool
}

// skipCopies returns the first target offset in [from, to) with a record that this mirror has not
// written, or else to. In a failback, the whole outage is in that range. It reads the target,
// because no map shows whether an application has written between two copies. After an error the
// result is only lower, and the next round continues from there.
func (t *translator) skipCopies(ctx context.Context, g *group, m *mirrored, from, to int64) int64 {
	if from >= to {
		delete(g.copies, m.id)
		return to
	}
	c := g.copies[m.id]
	if from < c.start || from > c.end {
		c = copiedRange{start: from, end: from}
	}
	if !c.closed && c.end < to && ctx.Err() == nil {
		source, target := t.logs(m.TopicPartition)
		stream := routeStream{From: logTagOf(t.source.ID, source), To: logTagOf(t.target.ID, target)}
		err := target.ScanRange(ctx, c.end, to, func(r *kgo.Record) bool {
			c.end = r.Offset
			c.closed = !t.mayHaveWritten(stream, r)
			return !c.closed
		})
		if err == nil && !c.closed {
			c.end = to
		}
	}
	g.copies[m.id] = c
	return min(c.end, to)
}
