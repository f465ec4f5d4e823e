package instance

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"

	"odradek/client/gateway"
	"odradek/core/protocol/statetopic"
	"odradek/schema/registry/state"
)

const (
	// recentMax bounds the offsets that a tail remembers.
	recentMax = 4096
	// warningsMax bounds the skipped records that one load logs.
	warningsMax = 100
)

// tail is the state of one topic, as far as it has been read.
type tail struct {
	gateway.TopicPartition
	id          [16]byte
	start, next int64
	// stable is an offset between two transactions. The state is whole once next has reached it.
	stable int64
	state  *state.State

	last      *gateway.Record
	recent    []int64 // the offsets of the last records; snapshots share the array
	verifying bool    // the reader has been moved back to last
	skipped   int
	isOwn     bool // some record has a registry's key
}

func (t *tail) whole() bool { return t.next >= t.stable && !t.verifying }

// consume applies a batch. An error means that the state no longer matches the topic. A live tail
// must see every offset, because compaction also removes tombstones.
func (t *tail) consume(b gateway.Batch, live bool, logger *slog.Logger) error {
	records := b.Records
	switch {
	case b.Err != nil:
		return b.Err
	case live && b.GapEnd > t.next:
		return errors.New("compaction has removed records that this instance had not read")
	case t.verifying && len(records) == 0 && b.Next <= t.last.Offset:
		return nil
	case t.verifying && (len(records) == 0 || !sameRecord(records[0], *t.last)):
		return fmt.Errorf("offset %d of %s no longer has the same record", t.last.Offset, t.Topic)
	case t.verifying:
		records, t.verifying = records[1:], false
	}
	for _, r := range records {
		t.apply(r, logger)
	}
	if len(records) > 0 {
		last := records[len(records)-1]
		t.last = &gateway.Record{Key: bytes.Clone(last.Key), Value: bytes.Clone(last.Value),
			Timestamp: last.Timestamp, Offset: last.Offset}
	}
	t.next, t.stable = max(t.next, b.Next), max(t.stable, b.LastStableOffset)
	return nil
}

func (t *tail) apply(r gateway.Record, logger *slog.Logger) {
	t.recent = append(t.recent[max(0, len(t.recent)+1-recentMax):], r.Offset)
	err := t.state.Apply(state.Record{Key: r.Key, Value: r.Value, Offset: r.Offset})
	t.isOwn = t.isOwn || err == nil || statetopic.IsRegistryKey(r.Key)
	if err == nil {
		return
	}
	if t.skipped++; t.skipped <= warningsMax {
		logger.Warn("skipped a record", "partition", t.String(), "offset", r.Offset,
			"key", fmt.Sprintf("%.200s", r.Key), "error", err)
	}
}

func sameRecord(a, b gateway.Record) bool {
	return a.Offset == b.Offset && a.Timestamp == b.Timestamp &&
		bytes.Equal(a.Key, b.Key) && bytes.Equal(a.Value, b.Value)
}
