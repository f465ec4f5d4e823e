package model

import (
	"math"
	"slices"

	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Log is what a partition holds. The zero Log is that of a new partition.
//
//	Start <= HighWatermark <= End
type Log struct {
	// Batches are all that were written, also those before Start.
	Batches []*Batch
	// Start is the first offset that can be read, End that of the next record.
	Start, End kafka.Offset
	// StartMost is how far retention may have moved the start, StartTold what was said of it last:
	// that comes later, when it is on disk. Below Compacted, compaction may have taken records away.
	StartMost, StartTold, Compacted kafka.Offset
	// StartAtRestart is what Start was at the last restart, if no answer had told it; else 0.
	StartAtRestart kafka.Offset
	// HighWatermark is the least that it may be: it never moves down.
	HighWatermark kafka.Offset
	// Later are the leader epochs after the first, which is 0 and begins with the log.
	Later []Term
	// Bounds are what answers have shown of the epochs, whichever terms there were. Acknowledged is
	// the end of the last batch whose Produce was answered.
	Bounds       []Bound
	Acknowledged kafka.Offset
	// Producers are those that the log remembers, in the order in which they came.
	Producers []*Producer
	// Ending are end markers that the log gets soon, in the order in which they were decided on.
	// Ended are the transactions that have theirs, and had records.
	Ending []End
	Ended  []Ended
}

// Term is the time of one leader. Its epoch is Least or more, and Most or less: a client learns it
// from answers.
type Term struct {
	Start       kafka.Offset
	Least, Most kafka.LeaderEpoch
}

// answerRecords answers what is about records.
func (k *Kafka) answerRecords(x *Exchange) kmsg.Response {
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
	return k.answerTransactions(x)
}

// answerTransactions answers what is about producers and their transactions.
func (k *Kafka) answerTransactions(x *Exchange) kmsg.Response {
	if changes(x.Request) && k.namesOthers(x.Request) {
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

// partition finds a partition by number; nil if there is none, or no topic.
func (t *Topic) partition(number int32) *Partition {
	if t == nil || number < 0 || int(number) >= len(t.Partitions) {
		return nil
	}
	return t.Partitions[number]
}

// terms are the leader epochs, the first one first.
func (l *Log) terms() []Term { return append([]Term{{}}, l.Later...) }

// newLeader begins a leader epoch: it is higher than those before. One that has written nothing
// leaves no trace.
func (l *Log) newLeader() {
	all := l.terms()
	last := all[len(all)-1]
	next := Term{Start: l.End, Least: last.Least + 1, Most: math.MaxInt32}
	if len(l.Later) > 0 && last.Start == l.End {
		l.Later = l.Later[:len(l.Later)-1]
	}
	l.Later = append(l.Later, next)
}

// withRecords leaves out terms of which the next one has taken the place before anything was
// written: they leave no trace.
func withRecords(later []Term) []Term {
	for i := len(later) - 2; i >= 0; i-- {
		if later[i].Start >= later[i+1].Start {
			later = slices.Delete(later, i, i+1)
		}
	}
	return later
}

// termAt is the index in terms of the leader that wrote an offset, or will write it.
func (l *Log) termAt(offset kafka.Offset) int {
	at := 0
	for i, term := range l.terms() {
		if term.Start <= offset {
			at = i
		}
	}
	return at
}

// epoch is the epoch of a term: that which was seen, if it may be, and else one that may. The last
// one may have ended without a word: a broker that was too slow for a while has a new epoch, too.
func (l *Log) epoch(term int, seen kafka.LeaderEpoch) kafka.LeaderEpoch {
	t := l.terms()[term]
	switch {
	case seen >= t.Least && seen <= t.Most:
		if term > 0 {
			l.Later[term-1].Least, l.Later[term-1].Most = seen, seen
			for i := term; i < len(l.Later); i++ { // later ones are higher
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

// epochAt is the epoch under which an offset was written. It may be the first that is seen of a
// leader who began there or earlier.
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

// checkEpoch holds what a client believes to be the leader's epoch against the truth. Where the
// client has not been told yet, the answer tells.
func (l *Log) checkEpoch(asked kafka.LeaderEpoch, seen kafka.ErrorCode) kafka.ErrorCode {
	if asked == kafka.NoLeaderEpoch {
		return kafka.None
	}
	if asked < 0 {
		return kafka.ErrFencedLeaderEpoch
	}
	last := l.terms()[len(l.Later)]
	if seen == kafka.ErrFencedLeaderEpoch && asked >= last.Most {
		l.newLeader() // it has a new epoch without a word
		last = l.Later[len(l.Later)-1]
		last.Least = max(last.Least, asked+1)
	}
	code := compareEpochs(asked, last.Least, last.Most, seen)
	switch code {
	case kafka.ErrFencedLeaderEpoch:
		last.Least = max(last.Least, asked+1)
	case kafka.ErrUnknownLeaderEpoch:
		last.Most = min(last.Most, asked-1)
		l.bound(l.Acknowledged, asked-1)
	default:
		last.Least, last.Most = asked, asked
		l.bound(l.Acknowledged, asked)
	}
	if n := len(l.Later); n > 0 {
		l.Later[n-1] = last
	}
	return code
}

// compareEpochs says what comes of an epoch if the true one is in [least, most]. If that leaves
// several answers, it is the one that was seen.
func compareEpochs(asked, least, most kafka.LeaderEpoch, seen kafka.ErrorCode) kafka.ErrorCode {
	older, newer := asked < most, asked > least
	switch {
	case asked < least || older && seen == kafka.ErrFencedLeaderEpoch:
		return kafka.ErrFencedLeaderEpoch
	case asked > most || newer && seen == kafka.ErrUnknownLeaderEpoch:
		return kafka.ErrUnknownLeaderEpoch
	}
	return kafka.None
}
