package remote

import (
	"encoding/binary"
	"errors"
	"fmt"

	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
)

// Claim gives a partition's manifest to a restored topic, which fences all earlier leaders. id has
// the new topic ID; see RestoredID. Claim ends the transactions that are open at the manifest's
// end, and creates a manifest if there is none and the directory has no segment. It is idempotent.
//
// The partition must then start in a leader epoch above the result's Writer.Epoch.
func (b *Bucket) Claim(t *task.Task, id kafka.TopicPartition, generation int64,
	now kafka.Timestamp) (m *Manifest, err error) {
	const conflictsMax = 10 // each is a commit of a leader that is still running
	for range conflictsMax {
		if m, err = b.claim(t, id, generation, now); !errors.Is(err, env.ErrConflict) {
			break
		}
	}
	return m, err
}

func (b *Bucket) claim(t *task.Task, id kafka.TopicPartition, generation int64,
	now kafka.Timestamp) (*Manifest, error) {
	m, err := b.ManifestOrNew(t, id)
	switch {
	case err != nil:
		return nil, err
	case m.Writer.Generation > generation:
		return nil, fmt.Errorf("claim %s: another restore has claimed it in generation %d",
			ManifestKey(id), m.Writer.Generation)
	case m.IsStored() && m.ID() == id && m.Writer.Generation == generation:
		return m, nil
	}
	if err := b.pinReplaceable(t, m); err != nil {
		return nil, err
	}
	next := m.Next(Writer{generation, max(m.Writer.Epoch, m.EpochAt(m.End-1))})
	next.Topic = ID(id.Topic)
	if !m.Mirror && m.Start < m.End && m.RestoredEnd < m.End {
		if err := b.endTransactions(t, next, now); err != nil {
			return nil, err
		}
	}
	next.RestoredEnd, next.LastBatch = next.End, 0
	return next, b.Commit(t, next)
}

// ErrManifestLost means that a partition has segments but no manifest. Either the manifest was
// lost, or the partition's first upload was interrupted under release 0.4.
var ErrManifestLost = errors.New("the partition has segments, but its manifest is missing")

// ManifestOrNew is like Manifest, but returns NewManifest if the partition has no objects. It fails
// with ErrManifestLost if only the manifest is missing.
func (b *Bucket) ManifestOrNew(t *task.Task, id kafka.TopicPartition) (*Manifest, error) {
	m, err := b.Manifest(t, id)
	if !errors.Is(err, env.ErrNotExist) {
		return m, err
	}
	used := false
	err = b.List(t, PartitionPrefix(id), false, func(e env.ObjectEntry) (bool, error) {
		_, used = ParseName(e.Key[len(PartitionPrefix(id)):])
		return !used, nil
	})
	if err != nil {
		return nil, err
	} else if !used {
		return NewManifest(id), nil
	}
	if m, err = b.Manifest(t, id); errors.Is(err, env.ErrNotExist) { // it may be new
		err = wrap("read", ManifestKey(id), ErrManifestLost)
	}
	return m, err
}

// endTransactions appends a segment with the markers that the last segment's transactions lack.
func (b *Bucket) endTransactions(t *task.Task, next *Manifest, now kafka.Timestamp) error {
	last, err := b.Download(t, next, next.Entries[len(next.Entries)-1], nil)
	if err != nil {
		return err
	}
	markers := last.Markers(next.End, next.EpochAt(next.End-1), now)
	if len(markers.Batches) == 0 {
		return nil
	}
	u, err := b.Prepare(t, markers, next.End, next.Writer, now)
	if err == nil {
		_, err = b.Put(t, next, u)
	}
	if err == nil {
		u.Entry.IsMarkers = true
		err = b.Append(t, next, u)
	}
	return err
}

// Markers returns a segment that continues s at its end offset, and gives each transaction that is
// open there its real outcome. s must have a producer snapshot.
func (s *Segment) Markers(end kafka.Offset, epoch kafka.LeaderEpoch, now kafka.Timestamp) Segment {
	// The layout of a .snapshot file; see package producer.
	const headerSize, entrySize, epochAt, coordinatorAt, transactionAt = 10, 46, 8, 34, 38
	var markers Segment
	last := end - 1
	for e := s.Producers[min(headerSize, len(s.Producers)):]; len(e) >= entrySize; e = e[entrySize:] {
		id := kafka.ProducerID(binary.BigEndian.Uint64(e))
		first := kafka.Offset(binary.BigEndian.Uint64(e[transactionAt:]))
		if first < 0 {
			continue
		}
		kind := batch.Commit
		if s.IsAborted(id, last) {
			kind = batch.Abort
			markers.Aborted = append(markers.Aborted, AbortedTransaction{id, first, end})
		}
		coordinator := max(kafka.LeaderEpoch(binary.BigEndian.Uint32(e[coordinatorAt:])), 0)
		b := batch.BuildMarker(kind, batch.TransactionMarker{CoordinatorEpoch: coordinator}, id,
			kafka.ProducerEpoch(binary.BigEndian.Uint16(e[epochAt:])), now)
		b.SetBaseOffset(end)
		b.SetLeaderEpoch(epoch)
		markers.Batches, end = append(markers.Batches, b...), end+1
	}
	return markers
}

// Settle returns a batch of s as a restored compacted log stores it. Such a log is replayed by its
// replicas, so it must not mention producers or transactions of the lost cluster. Committed records
// lose their producer, and markers and aborted batches become empty. It may modify b.
func (s *Segment) Settle(b batch.Batch) batch.Batch {
	if b.ProducerID() < 0 {
		return b
	}
	if b.IsControl() || b.IsTransactional() && s.IsAborted(b.ProducerID(), b.BaseOffset()) {
		b = b.Emptied()
	}
	b.ClearProducer()
	return b
}
