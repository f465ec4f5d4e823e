package gateway

import (
	"cmp"
	"slices"
	"time"

	"odradek/core/batch"
)

// Reader reads explicit partitions with the isolation level read_committed. Only Poll blocks.
type Reader interface {
	// Assign starts to read a partition at an offset, which is not negative. If the partition is
	// already assigned, Assign drops its prefetched records and resumes it.
	Assign(p TopicPartition, offset int64)
	// Unassign stops reading a partition, if it is assigned.
	Unassign(p TopicPartition)
	// Pause excludes an assigned partition from Poll. Repeating it is cheap.
	Pause(p TopicPartition)
	// Resume undoes Pause. Repeating it is cheap.
	Resume(p TopicPartition)
	// Poll returns at most one batch per partition. If there is none, it waits up to timeout, and
	// may return early. Fetching continues between calls, so a timeout of 0 makes progress too.
	//
	// The batches and their Records slices are valid until the next Poll. Keys, values and headers
	// are never overwritten, but retaining one retains its whole fetch response.
	//
	// An unreachable broker is not an error. Poll fails only with ErrStopped or a permanent error.
	Poll(timeout time.Duration) ([]Batch, error)
	// Lag returns the distance from the position that Poll has reached to the latest known last
	// stable offset. It becomes known some polls after Assign, also for an empty partition.
	Lag(p TopicPartition) (lag int64, known bool)
	// Close releases the reader's connections and buffers.
	Close()
}

// ReaderConfig configures a Reader. Zero values select the implementation's defaults.
type ReaderConfig struct {
	// FetchBytesMax and PartitionBytesMax bound a fetch response and one partition's share of it,
	// except that one record batch always fits. A reader prefetches one response per broker.
	FetchBytesMax, PartitionBytesMax int32
	// TopicID, if set, is called by Assign. Unless it returns zero, the partition is read only from
	// the topic with that ID, and fails with ErrUnknownTopic as soon as no live broker knows the ID.
	TopicID func(name string) [16]byte
	// Transactions requests Batch.Transactions.
	Transactions bool
	// Contiguous makes a partition fail with ErrInterrupted instead of continuing with another leader
	// or connection, whose log may differ from the one that has been read since Assign.
	Contiguous bool
}

// Batch is the progress of one partition.
type Batch struct {
	TopicPartition
	// Records are committed records in offset order. There are none if only Next has advanced.
	Records []Record
	// Transactions covers at least the transactional ones of Records, in offset order.
	Transactions []Produced
	// Next is the position after this batch. It advances past transaction markers, aborted records and
	// compacted offsets, so it eventually reaches the last stable offset.
	Next int64
	// GapEnd is 0 if the log still had every offset that this batch has passed. Otherwise compaction
	// has removed some of them, all below GapEnd.
	GapEnd int64
	// LeaderEpoch is at least the epoch in which the offset before Next was written, or negative if
	// that is unknown.
	LeaderEpoch int32
	// LastStableOffset is the partition's last stable offset at a time not before RequestedAt.
	LastStableOffset int64
	RequestedAt      time.Time
	// Err is a permanent error of this partition, such as ErrOffsetOutOfRange or ErrUnknownTopic.
	// The batch then has no records, and the partition has been unassigned.
	Err error
}

// Produced states that a transactional producer has written the offsets [Start, End).
type Produced struct{ ProducerID, Start, End int64 }

// AppendProduced adds a record batch to Batch.Transactions, if it is transactional.
func AppendProduced(all []Produced, b batch.Batch) []Produced {
	if b.Magic() != batch.MagicV2 || !b.IsTransactional() {
		return all
	}
	return append(all, Produced{int64(b.ProducerID()), int64(b.BaseOffset()), int64(b.NextOffset())})
}

// ProducerOf returns the producer ID of one of the records, if it is transactional.
func (b *Batch) ProducerOf(offset int64) (id int64, transactional bool) {
	i, _ := slices.BinarySearchFunc(b.Transactions, offset+1,
		func(p Produced, end int64) int { return cmp.Compare(p.End, end) })
	if i == len(b.Transactions) || b.Transactions[i].Start > offset {
		return 0, false
	}
	return b.Transactions[i].ProducerID, true
}

// GapEnd returns Batch.GapEnd for one record batch, which is the first at or after position.
func GapEnd(b batch.Batch, position int64) int64 {
	base, next := int64(b.BaseOffset()), int64(b.NextOffset())
	switch {
	case int64(b.RecordCount()) < next-base:
		return next
	case base > position:
		return base
	}
	return 0
}
