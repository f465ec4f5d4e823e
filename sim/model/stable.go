package model

import (
	"slices"

	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// A read_committed consumer sees a log up to the start of the first undecided transaction. The
// Fetch response also lists the aborted transactions that overlap the returned records.

// readCommitted is the isolation level read_committed.
const readCommitted = 1

// stable returns the last stable offset for a given high watermark. A transaction is decided once
// its marker is below the high watermark. If an undecided transaction's first records were deleted,
// it counts as starting at the log start offset.
func (l *Log) stable(highWatermark kafka.Offset) kafka.Offset {
	end := highWatermark
	for _, p := range l.Producers {
		if p.Open {
			end = min(end, max(p.First, l.Start))
		}
	}
	for _, t := range l.Ended {
		if t.Marker >= highWatermark {
			end = min(end, max(t.First, l.Start))
		}
	}
	return end
}

// learnStable returns the last stable offset, given the observed one. The observation may prove
// that a marker was written and that the high watermark has passed it.
func (l *Log) learnStable(seen kafka.Offset) kafka.Offset {
	l.learnHighWatermark(seen)
	for l.stable(l.HighWatermark) < seen && seen <= l.End+kafka.Offset(len(l.Ending)) {
		next := slices.IndexFunc(l.Ended, func(t Ended) bool { return t.Marker >= l.HighWatermark })
		switch {
		case next >= 0:
			l.HighWatermark = l.Ended[next].Marker + 1
		case len(l.Ending) > 0:
			l.writeNext()
		default:
			return l.stable(l.HighWatermark)
		}
	}
	return l.stable(l.HighWatermark)
}

// advancedStartStates returns the states in which retention has advanced a log's start offset to
// the observed last stable offset. Deleting the first records of an open transaction raises the
// last stable offset, possibly before any response reports the new start offset.
// transactionBackgroundStates tries the alternative explanation, that the transaction has ended.
func (k *Kafka) advancedStartStates(x *Exchange) []*Kafka {
	var all []*Kafka
	for i, t := range k.Topics {
		for j, p := range t.Partitions {
			seen := observedStable(x.Seen, t, int32(j))
			if seen > p.Log.stable(seen) && seen <= p.Log.StartMost {
				next := copyOf(k)
				next.Topics[i].Partitions[j].Log.learnStart(seen)
				all = append(all, next)
			}
		}
	}
	return all
}

// observedStable returns a partition's last stable offset in a response.
func observedStable(seen kmsg.Response, t *Topic, partition int32) kafka.Offset {
	switch response := seen.(type) {
	case *kmsg.FetchResponse:
		return kafka.Offset(observedFetch(response, t, partition).LastStableOffset)
	case *kmsg.ListOffsetsResponse:
		one, _ := resultFor[listedOffset](response, t.Name, kafka.TopicID{}, partition)
		return kafka.Offset(one.Offset)
	}
	return kafka.NoOffset
}

// observedFetch returns a partition's entry in a Fetch response.
func observedFetch(response *kmsg.FetchResponse, t *Topic, partition int32) *fetched {
	name, id := t.Name, kafka.TopicID{}
	if response.Version >= 13 {
		name, id = "", t.ID
	}
	one, _ := resultFor[fetched](response, name, id, partition)
	return one
}

type abortedTransaction = kmsg.FetchResponseTopicPartitionAbortedTransaction

// aborted lists the aborted transactions that overlap [from, to), in marker order. In the following
// cases a broker may list or omit a transaction, so the result includes it only if the broker's
// response (seen) does:
//   - A transaction whose marker may have been compacted can be omitted.
//   - If compaction may have removed the batches just after the range, transactions that start in
//     those batches can be listed.
//   - Apache Kafka can list any transaction that starts after the range.
func (k *Kafka) aborted(l *Log, from, to kafka.Offset,
	seen []abortedTransaction) (list []abortedTransaction) {
	most := to
	for _, b := range l.Batches {
		if kafka.Offset(b.FirstOffset) == most && l.mayBeGone(b) {
			most = b.Last() + 1
		}
	}
	for _, t := range l.Ended {
		one := kmsg.NewFetchResponseTopicPartitionAbortedTransaction()
		one.ProducerID, one.FirstOffset = t.Producer, int64(t.First)
		listed := slices.ContainsFunc(seen, func(s abortedTransaction) bool {
			return s.ProducerID == one.ProducerID && s.FirstOffset == one.FirstOffset
		})
		open := t.Marker < l.Compacted || t.First >= to
		if t.Aborted && t.Marker >= from && (t.First < most || k.Broker.Apache) && (listed || !open) {
			list = append(list, one)
		}
	}
	return list
}

// isAborted reports whether a batch belongs to an aborted transaction.
func (l *Log) isAborted(b *Batch) bool {
	return b.Attributes&transactionalBit != 0 && slices.ContainsFunc(l.Ended, func(t Ended) bool {
		return t.Aborted && t.Producer == b.ProducerID && t.First <= kafka.Offset(b.FirstOffset) &&
			kafka.Offset(b.FirstOffset) <= t.Marker
	})
}
