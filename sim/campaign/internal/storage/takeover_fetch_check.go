package storage

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/order"
	"odradek/sim/client"
)

// fetchResult is the range [from, next) fetched from one of Kafka's logs.
type fetchResult struct {
	log        *kafkaLog
	from, next kafka.Offset
	batches    []batch.Batch
	records    []client.Read
	// committed is set for a read_committed fetch.
	committed bool
	// healthy is set if no fault can explain missing data.
	healthy bool
	part    *kmsg.FetchResponseTopicPartition
}

// check describes a problem with the result, or returns "".
func (f *fetchResult) check() string {
	if problem := f.checkBounds(); problem != "" {
		return problem
	}
	if f.committed {
		f.dropAborted()
	}
	if f.healthy && len(f.batches) == 0 { // an empty fetch means that no readable records remain
		f.next = kafka.Offset(f.part.HighWatermark)
		if f.committed {
			f.next = kafka.Offset(f.part.LastStableOffset)
		}
	}
	fetched := map[kafka.Offset]*client.Read{}
	for i := range f.records {
		if r := &f.records[i]; r.Offset >= f.from {
			fetched[r.Offset] = r
		}
	}
	for _, r := range f.log.records {
		if r.offset < f.from || r.offset >= f.next {
			continue
		}
		got := fetched[r.offset]
		delete(fetched, r.offset)
		switch {
		case got == nil:
			if !f.mayLack(r) {
				return fmt.Sprintf("offset %d is missing", r.offset)
			}
		case got.Hash != r.hash:
			return fmt.Sprintf("the record at offset %d differs from the one Kafka wrote", r.offset)
		case f.committed && r.txn != nil && (r.txn.state == isOpen || !r.txn.commits):
			return fmt.Sprintf("read_committed returned offset %d of an uncommitted transaction",
				r.offset)
		}
	}
	if len(fetched) > 0 {
		return fmt.Sprintf("%d fetched records were never written", len(fetched))
	}
	return ""
}

// checkBounds checks the high watermark and the last stable offset.
func (f *fetchResult) checkBounds() string {
	l := f.log
	stable := kafka.Offset(f.part.LastStableOffset)
	if first := l.firstUnended(); first >= 0 && stable > max(first, l.start) {
		return fmt.Sprintf("a transaction is open from offset %d on, and the last stable offset is %d",
			first, stable)
	}
	if first := max(l.firstOpen(), l.start); stable < first {
		return fmt.Sprintf("all transactions below offset %d have ended, but the last stable offset is "+
			"%d", first,
			stable)
	}
	if end := kafka.Offset(f.part.HighWatermark); end < l.end {
		return fmt.Sprintf("it ended at offset %d, and ends at %d now", l.end, end)
	}
	return ""
}

// firstUnended returns the first offset of the earliest transaction that no client has tried to
// end, or NoOffset.
func (l *kafkaLog) firstUnended() kafka.Offset {
	for _, t := range l.transactions {
		if t.state == isOpen {
			return t.first
		}
	}
	return kafka.NoOffset
}

// mayLack reports whether a record may be absent because it was aborted or compacted.
func (f *fetchResult) mayLack(r *kafkaRecord) bool {
	if r.removed || r.txn != nil && !r.txn.commits && r.txn.state != isOpen &&
		(f.committed || f.log.compacted) {
		return true
	}
	return f.log.compacted && slices.ContainsFunc(f.log.records, func(other *kafkaRecord) bool {
		return other.offset > r.offset && slices.Equal(other.content.Key, r.content.Key) &&
			(other.txn == nil || other.txn.commits && other.txn.state != isOpen)
	})
}

// dropAborted filters out aborted transactions as a consumer does. Source: Kafka, CompletedFetch.
func (f *fetchResult) dropAborted() {
	waiting := slices.Clone(f.part.AbortedTransactions)
	order.Sort(waiting, func(a, b kmsg.FetchResponseTopicPartitionAbortedTransaction) int {
		return int(a.FirstOffset - b.FirstOffset)
	})
	aborted := map[kafka.ProducerID]bool{}
	var dropped []batch.Batch
	for _, b := range f.batches {
		for len(waiting) > 0 && waiting[0].FirstOffset <= int64(b.LastOffset()) {
			aborted[kafka.ProducerID(waiting[0].ProducerID)] = true
			waiting = waiting[1:]
		}
		if _, kind, ends := batch.ReadEnd(b); ends && kind == batch.Abort {
			delete(aborted, b.ProducerID())
		} else if b.IsTransactional() && aborted[b.ProducerID()] {
			dropped = append(dropped, b)
		}
	}
	f.records = slices.DeleteFunc(slices.Clone(f.records), func(r client.Read) bool {
		return slices.ContainsFunc(dropped, func(b batch.Batch) bool {
			return r.Offset >= b.BaseOffset() && r.Offset <= b.LastOffset()
		})
	})
}
