package remote

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"odradek/core/assert"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
)

// Writer orders the leaders that have written to a partition's directory.
type Writer struct {
	// Generation is that of the Owner.
	Generation int64             `json:"generation"`
	Epoch      kafka.LeaderEpoch `json:"epoch"`
}

// Compare orders writers by generation, then leader epoch.
func (w Writer) Compare(other Writer) int {
	return cmp.Or(cmp.Compare(w.Generation, other.Generation), cmp.Compare(w.Epoch, other.Epoch))
}

// Entry refers to a segment, or to a page that stands for consecutive segments.
type Entry struct {
	Name
	// Size and Checksum (CRC-32C) describe a segment's object.
	Size     int64  `json:"size,omitempty"`
	Checksum uint32 `json:"checksum,omitempty"`
	// HasProducers is set if a segment has a producer snapshot.
	HasProducers bool `json:"producers,omitempty"`
	// IsMarkers is set if a claim has appended the segment, to end the open transactions.
	IsMarkers bool `json:"markers,omitempty"`
	// Segments counts the segments, and Bytes their batches.
	Segments int64 `json:"segments"`
	Bytes    int64 `json:"bytes"`
	// MaxTimestamp is the largest timestamp of a record, or NoTimestamp. Uploaded is the time of the
	// last upload, or NoTimestamp if Rebuild has derived the entry.
	MaxTimestamp kafka.Timestamp `json:"max_timestamp"`
	Uploaded     kafka.Timestamp `json:"uploaded"`
}

// Newest returns the time from which retention.ms counts.
func (e *Entry) Newest() kafka.Timestamp {
	if e.MaxTimestamp < 0 {
		return e.Uploaded
	}
	return e.MaxTimestamp
}

// EpochStart is a leader epoch and the offset of its first batch.
type EpochStart struct {
	Epoch kafka.LeaderEpoch `json:"epoch"`
	Start kafka.Offset      `json:"start"`
}

// Manifest lists the records [Start, End) of a partition. One that was read or committed is shared
// and must not be modified: change the result of Next.
type Manifest struct {
	Topic     ID              `json:"topic"`
	Partition kafka.Partition `json:"partition"`
	Writer    Writer          `json:"writer"`
	// Start is a log start offset that the ISR has stored. It may be within the first segment.
	Start kafka.Offset `json:"start"`
	End   kafka.Offset `json:"end"`
	// Mirror is set if the last segment was uploaded from a compacted log, which stays local in full.
	Mirror bool `json:"mirror,omitempty"`
	// LastBatch is the CRC of the batch that ends at End, or 0 if it is unknown or compaction has
	// changed the batch. It tells two logs apart whose leader epochs are equal.
	LastBatch uint32 `json:"last_batch,omitempty"`
	// RestoredEnd is the End that the last restore left. The producers of earlier records are gone,
	// and the cluster may have given their IDs to others.
	RestoredEnd kafka.Offset `json:"restored_end,omitempty"`
	// MaxProducerID is the largest producer ID ever uploaded, or 0.
	MaxProducerID kafka.ProducerID `json:"max_producer_id,omitempty"`
	Epochs        []EpochStart     `json:"epochs"`
	// Entries are contiguous. The first is a segment, so that retention needs no page until it
	// deletes.
	Entries []Entry `json:"entries"`

	version env.ObjectVersion
}

// NewManifest returns the manifest of a partition that has none in the bucket.
func NewManifest(id kafka.TopicPartition) *Manifest {
	return &Manifest{Topic: ID(id.Topic), Partition: id.Partition}
}

// Manifest reads a partition's manifest. It fails with env.ErrNotExist if there is none. After a
// restore, the manifest's topic ID differs from the given one.
func (b *Bucket) Manifest(t *task.Task, id kafka.TopicPartition) (*Manifest, error) {
	m, key := new(Manifest), ManifestKey(id)
	var err error
	if m.version, err = b.Read(t, key, m); err != nil {
		return nil, err
	}
	if err := m.check(); err != nil || ManifestKey(m.ID()) != key {
		return nil, wrap("read", key, errors.Join(ErrCorrupt, err))
	}
	return m, nil
}

// check verifies the invariants that readers rely on.
func (m *Manifest) check() error {
	switch {
	case m.Start < 0 || m.Start > m.End || len(m.Entries) == 0 && m.Start < m.End:
		return fmt.Errorf("no segments for the offsets %d to %d", m.Start, m.End)
	case len(m.Entries) == 0:
		return nil
	case m.Entries[0].Base > m.Start || m.Entries[0].Level > 0:
		return fmt.Errorf("no segment for the start offset %d", m.Start)
	}
	return checkEntries(m.Entries, m.Entries[0].Base, m.End)
}

// checkEntries verifies that entries cover exactly the offsets [base, end).
func checkEntries(entries []Entry, base, end kafka.Offset) error {
	for _, e := range entries {
		if e.Base != base || e.End <= e.Base || e.Base < 0 || e.Level < 0 || e.Bytes < 0 ||
			e.Size < 0 || e.Size > segmentObjectMax {
			return fmt.Errorf("invalid entry %v at offset %d", e.Name, base)
		}
		base = e.End
	}
	if base != end {
		return fmt.Errorf("the entries end at offset %d instead of %d", base, end)
	}
	return nil
}

// ID returns the manifest's partition.
func (m *Manifest) ID() kafka.TopicPartition {
	return kafka.TopicPartition{Topic: kafka.TopicID(m.Topic), Partition: m.Partition}
}

// IsStored reports whether the manifest exists in the bucket.
func (m *Manifest) IsStored() bool { return m.version != "" }

// SameCommit reports whether two manifests were read from the same commit.
func (m *Manifest) SameCommit(other *Manifest) bool { return m.version == other.version }

// Key returns the key of one of the partition's segments or pages.
func (m *Manifest) Key(n Name) string { return PartitionPrefix(m.ID()) + n.String() }

// Total summarizes all segments. Its Name has only Base and End.
func (m *Manifest) Total() Entry { return total(m.Entries) }

func total(entries []Entry) Entry {
	sum := Entry{MaxTimestamp: kafka.NoTimestamp, Uploaded: kafka.NoTimestamp}
	for i, e := range entries {
		if i == 0 {
			sum.Base = e.Base
		}
		sum.End, sum.Segments, sum.Bytes = e.End, sum.Segments+e.Segments, sum.Bytes+e.Bytes
		sum.MaxTimestamp = max(sum.MaxTimestamp, e.MaxTimestamp)
		sum.Uploaded = max(sum.Uploaded, e.Uploaded)
	}
	return sum
}

// EpochAt returns the leader epoch of an offset below End, or NoLeaderEpoch.
func (m *Manifest) EpochAt(offset kafka.Offset) kafka.LeaderEpoch {
	for _, e := range slices.Backward(m.Epochs) {
		if e.Start <= offset {
			return e.Epoch
		}
	}
	return kafka.NoLeaderEpoch
}

// Next returns a copy for a writer to change and commit.
func (m *Manifest) Next(w Writer) *Manifest {
	assert.That(w.Compare(m.Writer) >= 0, "the writer of a manifest never decreases")
	next := *m
	next.Writer, next.Epochs, next.Entries = w, slices.Clone(m.Epochs), slices.Clone(m.Entries)
	return &next
}

// Restart removes all segments, and makes the list continue at an offset.
func (m *Manifest) Restart(offset kafka.Offset) {
	m.Start, m.End, m.LastBatch, m.Epochs, m.Entries = offset, offset, 0, nil, nil
}

// Commit replaces the manifest from which next was derived. After an error, read the manifest again
// and do not reuse next or the objects uploaded for it: they may be committed or deleted.
func (b *Bucket) Commit(t *task.Task, next *Manifest) error {
	assert.That(next.check() == nil, "a committed manifest is contiguous")
	version, err := b.Swap(t, ManifestKey(next.ID()), next.version, next)
	if err == nil {
		next.version = version
	}
	return err
}

// Append adds an uploaded segment to an uncommitted manifest. It may store pages.
func (b *Bucket) Append(t *task.Task, next *Manifest, u *Upload) error {
	assert.That(u.Entry.Base == next.End, "a segment continues the manifest")
	if err := b.fold(t, next); err != nil {
		return err
	}
	next.Entries, next.End = append(next.Entries, u.Entry), u.Entry.End
	next.LastBatch, next.MaxProducerID = u.LastBatch, max(next.MaxProducerID, u.MaxProducerID)
	for _, e := range u.Epochs {
		if n := len(next.Epochs); n == 0 || next.Epochs[n-1].Epoch < e.Epoch {
			next.Epochs = append(next.Epochs, e)
		}
	}
	return nil
}

// Trim advances the start offset of an uncommitted manifest, and removes the segments below it.
func (b *Bucket) Trim(t *task.Task, next *Manifest, start kafka.Offset) error {
	if start = max(start, next.Start); start >= next.End {
		next.Restart(start)
		return nil
	}
	next.Start = start
	for len(next.Epochs) > 1 && next.Epochs[1].Start <= start {
		next.Epochs = next.Epochs[1:]
	}
	for first := next.Entries[0]; first.End <= start || first.Level > 0; first = next.Entries[0] {
		var entries []Entry
		if first.End > start {
			var err error
			if entries, err = b.page(t, next, first); err != nil {
				return err
			}
		}
		next.Entries = slices.Concat(entries, next.Entries[1:])
	}
	return nil
}
