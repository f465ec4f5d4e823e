package task

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"odradek/client/gateway"
	"odradek/connect"
)

// A target keeps a deleted row forever if compaction removes the tombstone before it is read. A
// broker keeps a tombstone for delete.retention.ms after the compaction that removes the key's
// value. So none that the target needs expires until that long after it was empty or up to date.
// Later, a topic halts at the first compacted offset, unless the broker rules out a tombstone.

const (
	freshnessMagic = 0x66726573
	retentionMagic = 0x6b70
	// retentionInterval is how often a partition without gaps looks up delete.retention.ms.
	retentionInterval = time.Minute
)

// freshness is when a target was last up to date with a partition, or began its first load. It
// precedes the stored witness, where version 0.6 takes it for white space as long as it is shorter
// than a stamp. The zero value is unknown. The fields of its parts are exported for
// encoding/binary.
type freshness struct {
	retention storedRetention // omitted if it is zero
	since     storedSince
}

// storedRetention is the lowest delete.retention.ms that was seen since the time of a freshness.
// Raising the setting brings no tombstone back. The zero value is unknown.
type storedRetention struct {
	Magic  uint16
	Millis int64
}

type storedSince struct {
	Magic     uint32
	Millis    int64
	FirstLoad bool
}

func upToDateAt(t time.Time) freshness {
	return freshness{since: storedSince{freshnessMagic, t.UnixMilli(), false}}
}

func loadingSince(t time.Time) freshness {
	return freshness{since: storedSince{freshnessMagic, t.UnixMilli(), true}}
}

// under returns f after delete.retention.ms has been seen to be retention.
func (f freshness) under(retention int64) freshness {
	if f.retention == (storedRetention{}) || retention < f.retention.Millis {
		f.retention = storedRetention{retentionMagic, retention}
	}
	return f
}

func (f freshness) encode() (raw []byte) {
	if f.retention != (storedRetention{}) {
		raw, _ = binary.Append(raw, binary.BigEndian, f.retention) // its size is fixed
	}
	raw, _ = binary.Append(raw, binary.BigEndian, f.since) // its size is fixed
	return raw
}

// cutFreshness removes a freshness from the end of metadata, if it has one.
func cutFreshness(metadata string) (f freshness, before string) {
	before, raw := cutDigits(metadata, binary.Size(f.since))
	_, err := binary.Decode(raw, binary.BigEndian, &f.since)
	if err != nil || f.since.Magic != freshnessMagic {
		return freshness{}, metadata
	}
	rest, raw := cutDigits(before, binary.Size(f.retention))
	_, err = binary.Decode(raw, binary.BigEndian, &f.retention)
	if err != nil || f.retention.Magic != retentionMagic {
		return freshness{since: f.since}, before
	}
	return f, rest
}

// rewoundFreshness returns that of a target that continues at o, before the group's offset.
func (s *sinkSession) rewoundFreshness(o connect.SinkOffset) freshness {
	if !o.LastTime.IsZero() && o.LastOffset < o.Offset {
		f := upToDateAt(o.LastTime) // it was restored from a backup
		f.retention = s.continuities[gateway.TopicPartition(o.TopicPartition)].freshness.retention
		return f
	}
	return loadingSince(s.gateway.Now())
}

// checkTombstones makes b halt its topic if it may have skipped a tombstone that the target needs.
func (s *sinkSession) checkTombstones(b *gateway.Batch) error {
	p := b.TopicPartition
	c, position := s.continuities[p], s.position(p)
	skips := b.GapEnd > position
	if skips || !s.gateway.Now().Before(c.describeAt) {
		if err := s.describeRetention(p); err != nil {
			return err
		}
	}
	c.freshness = c.freshness.under(c.tombstoneMillis)
	c.goal.Offer(b.LastStableOffset, b.RequestedAt, position)
	if !skips {
		return nil
	}
	if missed, err := c.freshness.mayMiss(s.gateway, p, position, c.tombstoneMillis); !missed {
		return err
	}
	cause := fmt.Errorf("%v: the target has lagged by more than delete.retention.ms, so compaction "+
		"may have removed deletes from offset %d on; to rebuild it, empty the target of every topic, "+
		"%s; to keep the deleted rows, %s",
		p, position, s.offsetsCommands("reset"), s.offsetsCommands("skip", p.Topic))
	*b = gateway.Batch{TopicPartition: p, Next: position, Err: haltTopic(p.Topic, cause)}
	return nil
}

// describeRetention updates the tombstoneMillis of p's continuity.
func (s *sinkSession) describeRetention(p gateway.TopicPartition) (err error) {
	retention, known := s.tombstoneMillis[p.Topic]
	if !known {
		if retention, err = describeTombstoneMillis(s.gateway, p.Topic); err != nil {
			return err
		}
		s.tombstoneMillis[p.Topic] = retention
	}
	c := s.continuities[p]
	c.tombstoneMillis = retention
	c.describeAt = s.gateway.Now().Add(retentionInterval)
	return nil
}

// mayMiss reports whether a tombstone that the target needs may have expired at or after position.
func (f freshness) mayMiss(
	g gateway.Gateway, p gateway.TopicPartition, position, retention int64,
) (bool, error) {
	retention = f.under(retention).retention.Millis
	if f.since.FirstLoad {
		retention = max(retention, gateway.FirstLoadMillis)
	}
	if f.since == (storedSince{}) || g.Now().UnixMilli()-f.since.Millis < retention {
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
