package model

import (
	"slices"

	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// What readers with isolation level 1, read_committed, see of a log: all up to where the first
// transaction begins that is not decided, and with it a list of the aborted transactions of which
// records are among it.

// readCommitted is the isolation level of those readers.
const readCommitted = 1

// stable is the last stable offset, if the high watermark is there: a transaction is decided once
// its end marker is below it. The beginning of a transaction may have been deleted.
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

// learnStable takes in the last stable offset that an answer has. It may show that an end marker
// was written, and that the high watermark has passed it.
func (l *Log) learnStable(seen kafka.Offset) kafka.Offset {
	l.readable(seen)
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

// startsPass are the states in which retention has moved the start of a log to the last stable
// offset that an answer tells: it speaks of the start itself only later, or not at all. The
// transaction that would keep the offset back may have ended as well.
func (k *Kafka) startsPass(x *Exchange) []*Kafka {
	var all []*Kafka
	for i, t := range k.Topics {
		for j, p := range t.Partitions {
			seen := toldStable(x.Seen, t, int32(j))
			if seen > p.Log.stable(seen) && seen <= p.Log.StartMost {
				next := copyOf(k)
				next.Topics[i].Partitions[j].Log.startsAt(seen)
				all = append(all, next)
			}
		}
	}
	return all
}

// toldStable is the last stable offset that an answer tells of a partition.
func toldStable(seen kmsg.Response, t *Topic, partition int32) kafka.Offset {
	switch answer := seen.(type) {
	case *kmsg.FetchResponse:
		return kafka.Offset(toldFetched(answer, t, partition).LastStableOffset)
	case *kmsg.ListOffsetsResponse:
		one, _ := told[listedOffset](answer, t.Name, kafka.TopicID{}, partition)
		return kafka.Offset(one.Offset)
	}
	return kafka.NoOffset
}

// toldFetched is what the answer to a Fetch says about a partition.
func toldFetched(answer *kmsg.FetchResponse, t *Topic, partition int32) *fetched {
	name, id := t.Name, kafka.TopicID{}
	if answer.Version >= 13 {
		name, id = "", t.ID
	}
	one, _ := told[fetched](answer, name, id, partition)
	return one
}

type abortedTransaction = kmsg.FetchResponseTopicPartitionAbortedTransaction

// aborted lists the aborted transactions of which something is in [from, to), in the order of their
// end markers. Apache Kafka may list some that begin later. Compaction forgets those of which it
// has left nothing, and what it has taken behind the last batch may count as read.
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
		told := slices.ContainsFunc(seen, func(s abortedTransaction) bool {
			return s.ProducerID == one.ProducerID && s.FirstOffset == one.FirstOffset
		})
		open := t.Marker < l.Compacted || t.First >= to
		if t.Aborted && t.Marker >= from && (t.First < most || k.Broker.Apache) && (told || !open) {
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
