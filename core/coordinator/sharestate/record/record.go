package record

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"

	"odradek/core/coordinator"
	"odradek/core/kafka"
	"odradek/core/wire/fields"
)

// ErrUnknown is returned for a record type or version that this broker does not support. Replay
// skips such a record.
var ErrUnknown = errors.New("unknown record type")

// ErrMalformed is wrapped by the error for a record that cannot be decoded.
var ErrMalformed = errors.New("malformed __share_group_state record")

// The stored delivery states, as Kafka numbers them. Acquired (1) exists only in the memory of the
// partition leader. Archiving means that the record's write to the dead-letter queue is not yet
// acknowledged.
const (
	Available    = 0
	Acknowledged = 2
	Archiving    = 3
	Archived     = 4
)

// UnknownCount is the DeliveryCompleteCount of a share partition whose leader has reported none.
const UnknownCount = -1

// RangeBytes is the encoded size of a Range.
const RangeBytes = 20

const (
	snapshotType = 0
	updateType   = 1
)

// Range is the delivery state of the offsets [First, Last]. Kafka calls it a state batch.
type Range struct {
	First, Last   kafka.Offset
	State         int8
	DeliveryCount int16
}

// ValidOffsets reports whether the range is not empty and its offsets can occur in a log.
func (r Range) ValidOffsets() bool {
	return 0 <= r.First && r.First <= r.Last && r.Last < math.MaxInt64
}

// Progress holds the fields that snapshots and updates have in common.
type Progress struct {
	// SnapshotEpoch counts the snapshots of the share partition.
	SnapshotEpoch int32
	LeaderEpoch   kafka.LeaderEpoch
	// StartOffset is the first offset whose delivery is not complete. NoOffset means "not chosen
	// yet" in a snapshot, and "unchanged" in an update.
	StartOffset kafka.Offset
	// DeliveryCompleteCount is the number of acknowledged or archived offsets after StartOffset.
	DeliveryCompleteCount int32
	Ranges                []Range
}

// State is the complete state of a share partition.
type State struct {
	Progress
	// StateEpoch increases when the group coordinator initializes or resets the share partition.
	StateEpoch int32
	// Created is the time of the last snapshot that a request caused. Written is the time of the
	// latest snapshot of any kind: the coordinator also rewrites snapshots, so that it can prune the
	// log.
	Created, Written kafka.Timestamp
}

// Snapshot replaces the state of a share partition. A nil Value is a tombstone.
type Snapshot struct {
	Key   Key
	Value *State
}

// Update is merged into the state of a share partition.
type Update struct {
	Key   Key
	Value Progress
}

// AppendKey implements coordinator.Record.
func (r *Snapshot) AppendKey(dst []byte) []byte { return r.Key.appendTo(dst, snapshotType) }

// AppendValue implements coordinator.Record.
func (r *Snapshot) AppendValue(dst []byte) []byte {
	if r.Value == nil {
		return nil
	}
	c := fields.Writer(binary.BigEndian.AppendUint16(dst, 0))
	r.Value.snapshotFields(&c)
	return c.Bytes()
}

// AppendKey implements coordinator.Record.
func (r *Update) AppendKey(dst []byte) []byte { return r.Key.appendTo(dst, updateType) }

// AppendValue implements coordinator.Record.
func (r *Update) AppendValue(dst []byte) []byte {
	c := fields.Writer(binary.BigEndian.AppendUint16(dst, 0))
	r.Value.updateFields(&c)
	return c.Bytes()
}

// Parse decodes a *Snapshot or an *Update, which shares no memory with the arguments. Errors wrap
// ErrUnknown or ErrMalformed.
func Parse(key, value []byte) (coordinator.Record, error) {
	c := fields.Reader(key)
	var kind, version int16
	if fields.Int16(&c, &kind); c.Err() == nil && kind != snapshotType && kind != updateType {
		return nil, fmt.Errorf("%w: key type %d", ErrUnknown, kind)
	}
	var k Key
	if k.fields(&c); c.Err() != nil {
		return nil, fmt.Errorf("%w: key: %w", ErrMalformed, c.Err())
	}
	if value == nil && kind == snapshotType {
		return &Snapshot{Key: k}, nil
	}
	c = fields.Reader(value)
	if fields.Int16(&c, &version); c.Err() == nil && version != 0 {
		return nil, fmt.Errorf("%w: value version %d", ErrUnknown, version)
	}
	var r coordinator.Record
	if defaults := (Progress{DeliveryCompleteCount: UnknownCount}); kind == snapshotType {
		state := &State{Progress: defaults}
		state.snapshotFields(&c)
		r = &Snapshot{k, state}
	} else {
		update := &Update{k, defaults}
		update.Value.updateFields(&c)
		r = update
	}
	if c.Err() != nil {
		return nil, fmt.Errorf("%w: value of %s: %w", ErrMalformed, k, c.Err())
	}
	return r, nil
}

func (k *Key) appendTo(dst []byte, kind uint16) []byte {
	c := fields.Writer(binary.BigEndian.AppendUint16(dst, kind))
	k.fields(&c)
	return c.Bytes()
}

func (k *Key) fields(c *fields.Coder) {
	c.Text(&k.Group)
	fields.UUID(c, &k.Partition.Topic)
	fields.Int32(c, &k.Partition.Partition)
}

func (s *State) snapshotFields(c *fields.Coder) {
	fields.Int32(c, &s.SnapshotEpoch)
	fields.Int32(c, &s.StateEpoch)
	fields.Int32(c, &s.LeaderEpoch)
	fields.Int64(c, &s.StartOffset)
	fields.Int64(c, &s.Created)
	fields.Int64(c, &s.Written)
	s.rangesAndTags(c)
}

func (p *Progress) updateFields(c *fields.Coder) {
	fields.Int32(c, &p.SnapshotEpoch)
	fields.Int32(c, &p.LeaderEpoch)
	fields.Int64(c, &p.StartOffset)
	p.rangesAndTags(c)
}

func (p *Progress) rangesAndTags(c *fields.Coder) {
	c.Compact = true
	fields.Array(c, &p.Ranges, RangeBytes, func(c *fields.Coder, r *Range) {
		fields.Int64(c, &r.First)
		fields.Int64(c, &r.Last)
		fields.Int8(c, &r.State)
		fields.Int16(c, &r.DeliveryCount)
		c.Tags()
	})
	c.Tags(fields.Tag(0, p.DeliveryCompleteCount != UnknownCount, &p.DeliveryCompleteCount,
		fields.Int32[int32]))
}
