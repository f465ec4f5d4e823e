package batch

import (
	"encoding/binary"
	"fmt"

	"odradek/core/kafka"
)

// ControlType is the type of a control record (KIP-98, KIP-595, KIP-630, KIP-853).
type ControlType int16

// Control record types.
const (
	// Abort marks the end of an aborted transaction.
	Abort ControlType = 0
	// Commit marks the end of a committed transaction.
	Commit ControlType = 1
	// LeaderChange opens a leader's epoch in the metadata log.
	LeaderChange ControlType = 2
	// SnapshotHeader is the first record of a metadata snapshot.
	SnapshotHeader ControlType = 3
	// SnapshotFooter is the last record of a metadata snapshot.
	SnapshotFooter ControlType = 4
	// KRaftVersion records the finalized kraft.version.
	KRaftVersion ControlType = 5
	// KRaftVoters records the voter set.
	KRaftVoters ControlType = 6
)

// controlKeySize is the size of a control record's key: version int16, type int16. Longer keys,
// from later versions, are accepted.
const controlKeySize = 4

// AppendControl adds a control record. value is an TransactionMarker for Abort and Commit, and the
// corresponding Kafka message for other types. The caller must also call Control.
func (b *Builder) AppendControl(timestamp kafka.Timestamp, kind ControlType, value []byte) {
	key := make([]byte, controlKeySize)
	binary.BigEndian.PutUint16(key[2:], uint16(kind))
	b.Append(timestamp, key, value)
}

// ReadControl returns the type in a control record's key. Unknown types are not an error; readers
// skip them.
func ReadControl(r Record) (ControlType, error) {
	if len(r.Key) < controlKeySize {
		return 0, fmt.Errorf("%w: control record key has only %d bytes", ErrCorrupt, len(r.Key))
	}
	if version := int16(binary.BigEndian.Uint16(r.Key)); version < 0 {
		return 0, fmt.Errorf("%w: invalid control record version %d", ErrCorrupt, version)
	}
	return ControlType(binary.BigEndian.Uint16(r.Key[2:])), nil
}

// TransactionMarker is the value of a transaction marker (Abort or Commit).
//
//	version           int16  0
//	coordinatorEpoch  int32
type TransactionMarker struct {
	// CoordinatorEpoch is the leader epoch of the transaction coordinator's partition. A marker from
	// an older coordinator is rejected.
	CoordinatorEpoch kafka.LeaderEpoch
}

// transactionMarkerSize is the size of an TransactionMarker's value.
const transactionMarkerSize = 6

// Append appends the encoded marker to dst.
func (m TransactionMarker) Append(dst []byte) []byte {
	dst = binary.BigEndian.AppendUint16(dst, 0)
	return binary.BigEndian.AppendUint32(dst, uint32(m.CoordinatorEpoch))
}

// ReadMarker decodes the value of an Abort or Commit record. It ignores trailing fields
// from later versions.
func ReadMarker(r Record) (TransactionMarker, error) {
	if len(r.Value) < transactionMarkerSize {
		return TransactionMarker{}, fmt.Errorf("%w: transaction marker has only %d bytes", ErrCorrupt,
			len(r.Value))
	}
	if version := int16(binary.BigEndian.Uint16(r.Value)); version < 0 {
		return TransactionMarker{}, fmt.Errorf("%w: invalid transaction marker version %d", ErrCorrupt,
			version)
	}
	epoch := kafka.LeaderEpoch(binary.BigEndian.Uint32(r.Value[2:]))
	return TransactionMarker{CoordinatorEpoch: epoch}, nil
}

// ReadEnd decodes a transaction marker batch. ok is false for any other batch, including a marker
// batch that compaction has emptied.
func ReadEnd(b Batch) (m TransactionMarker, kind ControlType, ok bool) {
	if !b.IsControl() || b.RecordCount() == 0 {
		return m, kind, false
	}
	records := b.Records(Limits{})
	if !records.Next() {
		return m, kind, false
	}
	kind, err := ReadControl(records.Record())
	if err != nil || kind != Abort && kind != Commit {
		return m, kind, false
	}
	m, err = ReadMarker(records.Record())
	return m, kind, err == nil
}

// BuildMarker builds a transaction marker: a transactional control batch with one
// record, the producer's ID and epoch, and no sequence number.
func BuildMarker(
	kind ControlType, m TransactionMarker,
	id kafka.ProducerID, epoch kafka.ProducerEpoch, timestamp kafka.Timestamp,
) Batch {
	b := NewBuilder().Control().Transactional().Producer(id, epoch, kafka.NoSequence)
	b.AppendControl(timestamp, kind, m.Append(nil))
	return b.Build()
}
