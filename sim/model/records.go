package model

import (
	"math"
	"slices"

	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Log is a partition's log. The zero value is the log of a new partition.
//
// Invariant: Start <= HighWatermark <= End.
type Log struct {
	// Batches holds every batch ever written, including those before Start.
	Batches []*Batch
	// Start is the log start offset and End the log end offset.
	Start, End kafka.Offset
	// StartMost is the highest offset to which retention may have advanced the log start offset.
	// StartReported is the last log start offset that a response reported; it lags behind Start until
	// the deletion is durable. Compaction may have removed records below Compacted.
	StartMost, StartReported, Compacted kafka.Offset
	// StartAtRestart is the value of Start at the last restart if no response had reported that value
	// yet, and otherwise 0. An unreported deletion may not have been durable, so the restart may have
	// moved the log start offset back.
	StartAtRestart kafka.Offset
	// HighWatermark is a lower bound on the real high watermark, which never decreases.
	HighWatermark kafka.Offset
	// Later holds all terms (see Term) except the first, which always has epoch 0 and starts at offset
	// 0.
	Later []Term
	// IsEpochUnconfirmed is set from a restart until a response has shown the current leader epoch.
	IsEpochUnconfirmed bool
	// Bounds holds observations of the form "all offsets below X have a leader epoch of at most Y".
	// They stay valid when terms are split or moved. Acknowledged is the offset after the last batch
	// whose Produce was answered.
	Bounds       []Bound
	Acknowledged kafka.Offset
	// Producers holds the producer states in order of first appearance.
	Producers []*Producer
	// Ending holds the pending transaction markers, in the order in which their transactions were
	// decided. Ended holds the transactions that have both records and a marker in this log.
	Ending []End
	Ended  []Ended
}

// Term is the part of the log written in one leader epoch. The epoch is in [Least, Most], and
// responses narrow that range.
type Term struct {
	Start       kafka.Offset
	Least, Most kafka.LeaderEpoch
}

// handleRecords dispatches requests about records.
func (k *Kafka) handleRecords(x *Exchange) kmsg.Response {
	switch q := x.Request.(type) {
	case *kmsg.ProduceRequest:
		return k.produce(x, q)
	case *kmsg.FetchRequest:
		return k.fetch(x, q)
	case *kmsg.ListOffsetsRequest:
		return k.listOffsets(x, q)
	case *kmsg.DeleteRecordsRequest:
		return k.deleteRecords(x, q)
	case *kmsg.OffsetForLeaderEpochRequest:
		return k.offsetForLeaderEpoch(x, q)
	case *kmsg.DescribeProducersRequest:
		return k.describeProducers(x, q)
	}
	return k.handleTransactions(x)
}

// handleTransactions dispatches requests about producers and transactions.
func (k *Kafka) handleTransactions(x *Exchange) kmsg.Response {
	if mayModify(x.Request) && k.hasForeignID(x.Request) {
		return nil
	}
	switch q := x.Request.(type) {
	case *kmsg.InitProducerIDRequest:
		return k.initProducerID(x, q)
	case *kmsg.AddPartitionsToTxnRequest:
		return k.addPartitionsToTxn(x, q)
	case *kmsg.AddOffsetsToTxnRequest:
		return k.addOffsetsToTxn(x, q)
	case *kmsg.EndTxnRequest:
		return k.endTxn(x, q)
	case *kmsg.TxnOffsetCommitRequest:
		return k.txnOffsetCommit(x, q)
	case *kmsg.ListTransactionsRequest:
		return k.listTransactions(x, q)
	case *kmsg.DescribeTransactionsRequest:
		return k.describeTransactions(x, q)
	}
	return nil
}

// partition returns a partition by number, or nil. t may be nil.
func (t *Topic) partition(number int32) *Partition {
	if t == nil || number < 0 || int(number) >= len(t.Partitions) {
		return nil
	}
	return t.Partitions[number]
}

// terms returns all terms, oldest first.
func (l *Log) terms() []Term { return append([]Term{{}}, l.Later...) }

// newLeader starts a term with a higher epoch. It drops the previous term if that is empty.
func (l *Log) newLeader() {
	all := l.terms()
	last := all[len(all)-1]
	next := Term{Start: l.End, Least: last.Least + 1, Most: math.MaxInt32}
	if len(l.Later) > 0 && last.Start == l.End {
		l.Later = l.Later[:len(l.Later)-1]
	}
	l.Later = append(l.Later, next)
}

// withRecords removes empty terms other than the last.
func withRecords(later []Term) []Term {
	for i := len(later) - 2; i >= 0; i-- {
		if later[i].Start >= later[i+1].Start {
			later = slices.Delete(later, i, i+1)
		}
	}
	return later
}

// termAt returns the index in terms of the term that contains an offset, or will contain it.
func (l *Log) termAt(offset kafka.Offset) int {
	at := 0
	for i, term := range l.terms() {
		if term.Start <= offset {
			at = i
		}
	}
	return at
}

// epoch returns the leader epoch of the term with the given index in l.terms(). That is the
// observed epoch seen if it is in the term's range, which then narrows to it, and otherwise the
// lowest epoch in the range. If seen is too high for the last term, a new term begins, because a
// broker that stalls gets a new epoch even without a restart.
func (l *Log) epoch(term int, seen kafka.LeaderEpoch) kafka.LeaderEpoch {
	t := l.terms()[term]
	switch {
	case seen >= t.Least && seen <= t.Most:
		if term > 0 {
			l.Later[term-1].Least, l.Later[term-1].Most = seen, seen
			for i := term; i < len(l.Later); i++ { // later terms have higher epochs
				l.Later[i].Least = max(l.Later[i].Least, l.Later[i-1].Least+1)
			}
		}
		return seen
	case seen > t.Most && term == len(l.Later):
		l.newLeader()
		return l.epoch(len(l.Later), seen)
	}
	return t.Least
}

// epochAt returns the epoch in which an offset was written. The observed epoch may be the first
// evidence of a term that starts at or before the offset.
func (l *Log) epochAt(offset kafka.Offset, seen kafka.LeaderEpoch) kafka.LeaderEpoch {
	l.bound(offset+1, seen)
	l.learnSuccessor(offset, seen)
	term := l.termAt(offset)
	if term == len(l.Later) && seen > l.terms()[term].Most {
		l.Later = append(l.Later, Term{Start: offset, Least: seen, Most: seen})
		return seen
	}
	if term < len(l.Later) && seen == l.Later[term].Least && seen == l.Later[term].Most {
		l.Later[term].Start = offset
		l.Later = withRecords(l.Later)
		return seen
	}
	return l.epoch(term, seen)
}

// checkEpoch validates a request's current leader epoch. If the partition's real epoch is
// uncertain, checkEpoch accepts the observed error code and uses it to narrow the range of possible
// epochs.
func (l *Log) checkEpoch(requested kafka.LeaderEpoch, seen kafka.ErrorCode) kafka.ErrorCode {
	if requested == kafka.NoLeaderEpoch {
		return kafka.None
	}
	if requested < 0 {
		return kafka.ErrFencedLeaderEpoch
	}
	last := l.terms()[len(l.Later)]
	if seen == kafka.ErrFencedLeaderEpoch && requested >= last.Most {
		l.newLeader() // the broker bumped the epoch without the client noticing
		last = l.Later[len(l.Later)-1]
		last.Least = max(last.Least, requested+1)
	}
	if seen == kafka.None && requested > last.Most && l.IsEpochUnconfirmed {
		l.newLeader() // the last term's epoch was learnt from a record of an earlier process
		last = l.Later[len(l.Later)-1]
	}
	code := compareEpochs(requested, last.Least, last.Most, seen)
	l.IsEpochUnconfirmed = l.IsEpochUnconfirmed && code != kafka.None
	switch code {
	case kafka.ErrFencedLeaderEpoch:
		last.Least = max(last.Least, requested+1)
	case kafka.ErrUnknownLeaderEpoch:
		last.Most = min(last.Most, requested-1)
		l.bound(l.Acknowledged, requested-1)
	default:
		last.Least, last.Most = requested, requested
		l.bound(l.Acknowledged, requested)
	}
	if n := len(l.Later); n > 0 {
		l.Later[n-1] = last
	}
	return code
}

// compareEpochs returns the error code for a requested epoch, given that the real epoch is in
// [least, most]. If several codes are possible, it picks the observed code.
func compareEpochs(requested, least, most kafka.LeaderEpoch, seen kafka.ErrorCode) kafka.ErrorCode {
	older, newer := requested < most, requested > least
	switch {
	case requested < least || older && seen == kafka.ErrFencedLeaderEpoch:
		return kafka.ErrFencedLeaderEpoch
	case requested > most || newer && seen == kafka.ErrUnknownLeaderEpoch:
		return kafka.ErrUnknownLeaderEpoch
	}
	return kafka.None
}
