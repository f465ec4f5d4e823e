package task

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"odradek/connect"
	"odradek/internal/client/gateway"
)

// A target keeps a deleted row forever if compaction removes the tombstone before it is read. A
// broker keeps a tombstone for delete.retention.ms after the compaction that removes the key's
// value. So none that the target needs expires until that long after it was empty or up to date.
// Later, a topic halts at the first compacted offset, unless the broker rules out a tombstone.

const freshnessMagic = 0x66726573

// freshness is when a target was last up to date with a partition, or began its first load. It
// precedes the stored witness, where version 0.6 takes it for white space. The zero value is
// unknown. The fields are exported for encoding/binary.
type freshness struct {
	Magic     uint32
	Millis    int64
	FirstLoad bool
}

func upToDateAt(t time.Time) freshness { return freshness{freshnessMagic, t.UnixMilli(), false} }

func loadingSince(t time.Time) freshness { return freshness{freshnessMagic, t.UnixMilli(), true} }

// cutFreshness removes a freshness from the end of metadata, if it has one.
func cutFreshness(metadata string) (f freshness, before string) {
	before, raw := cutDigits(metadata, binary.Size(f))
	if _, err := binary.Decode(raw, binary.BigEndian, &f); err != nil || f.Magic != freshnessMagic {
		return freshness{}, metadata
	}
	return f, before
}

// rewoundFreshness returns that of a target that continues at o, before the group's offset.
func (s *sinkSession) rewoundFreshness(o connect.SinkOffset) freshness {
	if !o.LastTime.IsZero() && o.LastOffset < o.Offset {
		return upToDateAt(o.LastTime) // it was restored from a backup
	}
	return loadingSince(s.gateway.Now())
}

// checkTombstones makes b halt its topic if it may have skipped a tombstone that the target needs.
func (s *sinkSession) checkTombstones(b *gateway.Batch) (err error) {
	p := b.TopicPartition
	c, position := s.continuities[p], s.position(p)
	c.goal.Offer(b.LastStableOffset, b.RequestedAt, position)
	if b.GapEnd <= position {
		return nil
	}
	retention, known := s.tombstoneMillis[p.Topic]
	if !known {
		if retention, err = describeTombstoneMillis(s.gateway, p.Topic); err != nil {
			return err
		}
		s.tombstoneMillis[p.Topic] = retention
	}
	if missed, err := c.freshness.mayMiss(s.gateway, p, position, retention); !missed {
		return err
	}
	cause := fmt.Errorf("%v: the target has lagged by more than delete.retention.ms, so compaction "+
		"may have removed deletes from offset %d on; to rebuild it, empty the target of every topic, "+
		"%s; to keep the deleted rows, %s",
		p, position, s.offsetsCommands("reset"), s.offsetsCommands("skip", p.Topic))
	*b = gateway.Batch{TopicPartition: p, Next: position, Err: haltTopic(p.Topic, cause)}
	return nil
}

// mayMiss reports whether a tombstone that the target needs may have expired at or after position.
func (f freshness) mayMiss(
	g gateway.Gateway, p gateway.TopicPartition, position, retention int64,
) (bool, error) {
	if f.FirstLoad {
		retention = max(retention, gateway.FirstLoadMillis)
	}
	if f == (freshness{}) || g.Now().UnixMilli()-f.Millis < retention {
		return false, nil
	}
	end, err := g.ExpiredEnd(p)
	return err == nil && end > position, err
}

// describeTombstoneMillis returns delete.retention.ms, or the default without the permission.
func describeTombstoneMillis(g gateway.Admin, topic string) (int64, error) {
	configs, err := g.DescribeConfigs([]string{topic})
	if err != nil && !errors.Is(err, gateway.ErrAuthorization) {
		return 0, err
	}
	for _, c := range slices.Concat(configs...) {
		if c.Name == "delete.retention.ms" {
			return strconv.ParseInt(c.Value, 10, 64)
		}
	}
	return gateway.TombstoneMillisDefault, nil
}
