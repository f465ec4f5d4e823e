package mirror

import (
	"context"
	"errors"

	"github.com/twmb/franz-go/pkg/kadm"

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
	sources, targets kadm.TopicDetails
	targetStarts     kadm.ListedOffsets
}

// refresh reads the current topics and offset maps.
func (t *translator) refresh(ctx context.Context) (err error) {
	if t.sources, t.targets, err = t.listTopics(ctx); err != nil {
		return err
	}
	if err := t.forward.catchUp(ctx, t.target, t.targets); err != nil {
		return err
	}
	if t.names.identity {
		if err := t.reverse.catchUp(ctx, t.source, t.sources); err != nil {
			return err
		}
	}
	var mirrors []string
	for name := range t.sources {
		if t.names.selects(name) && t.targets.Has(t.names.target(name)) {
			mirrors = append(mirrors, t.names.target(name))
		}
	}
	if t.targetStarts = nil; len(mirrors) > 0 {
		t.targetStarts, err = t.target.admin.ListStartOffsets(ctx, mirrors...)
	}
	if partial, ok := errors.AsType[*kadm.ShardErrors](err); ok && !partial.AllFailed {
		return nil // offline partitions are translated in a later round
	}
	return err
}

// translate converts a group's source offset to a checkpoint. It returns false if the partition is
// not mirrored.
func (t *translator) translate(o kadm.Offset) (checkpoint, bool) {
	source, exists := t.sources[o.Topic]
	target := t.targets[t.names.target(o.Topic)]
	forward := t.forward.maps[mapID{source.ID, target.ID, o.Partition}]
	start, listed := listedOffset(t.targetStarts, target.Topic, o.Partition)
	if !exists || !listed || forward == nil || o.At < 0 {
		return checkpoint{}, false
	}
	offset := forward.Downstream(o.At)
	if reverse := t.reverse.maps[mapID{target.ID, source.ID, o.Partition}]; reverse != nil {
		// The target also has records that were produced there and mirrored to the source. The two logs
		// interleave the records differently, so use the earlier of the two translations to skip no
		// unread record.
		offset = min(offset, reverse.Upstream(o.At))
	}
	// Clamp the offset to the target's log start offset. A lower one would make the consumer reset, by
	// default to the end of the log.
	return checkpoint{connect.TopicPartition{Topic: target.Topic, Partition: o.Partition},
		o.At, max(offset, start), o.Metadata}, true
}
