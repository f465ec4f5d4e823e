package logaudit

import (
	"cmp"
	"fmt"

	"odradek/core/kafka"
	"odradek/core/log"
)

// Replica is the replication state of a log. A *replica.Replica implements it.
type Replica interface {
	Leader() kafka.BrokerID
	Leads() bool
	IsSettled() bool
	HighWatermark() kafka.Offset
	LastStableOffset() kafka.Offset
}

// Premises are the facts about a replica that its files do not show.
type Premises struct {
	// Replicated is set in a cluster, where compaction keeps the first batch of each leader epoch.
	Replicated bool
	// ExpiredUpTo is the latest timestamp at which an idle producer may have expired.
	ExpiredUpTo kafka.Timestamp
	// Earliest is the earliest time that the broker's clock has shown, or 0 if it is unknown.
	Earliest kafka.Timestamp
}

// futureMsMin is the least distance from its clock at which a broker distrusts a timestamp.
const futureMsMin = 60_000

// AgesFrom returns the earliest time from which a broker may count the age of a timestamp. One that
// was far in the future counts from when the broker saw it.
func (p Premises) AgesFrom(timestamp kafka.Timestamp) kafka.Timestamp {
	if p.Earliest > 0 && timestamp > p.Earliest+futureMsMin {
		return p.Earliest
	}
	return timestamp
}

// Check compares a replica with the batches that Read has just found.
func (f *Files) Check(l *log.Log, r Replica, premises Premises) error {
	replayed := f.replay()
	return cmp.Or(f.checkEpochs(l.EpochAt, premises.Replicated),
		replayed.checkProducers(l.Producers(), premises), replayed.checkStable(l, r))
}

// checkEpochs checks both ends of each leader epoch.
func (f *Files) checkEpochs(epochAt func(kafka.Offset) kafka.LeaderEpoch, replicated bool) error {
	var err error
	expect := func(offset kafka.Offset, want kafka.LeaderEpoch) {
		if got := epochAt(offset); got != want && want >= 0 && err == nil {
			err = fmt.Errorf("offset %d has leader epoch %d, but the cache has %d", offset, want, got)
		}
	}
	var last *header
	for b := range f.batches() {
		if last == nil || last.epoch != b.epoch {
			expect(max(b.base, f.start), b.epoch)
		}
		if last != nil && last.epoch != b.epoch {
			expect(last.next-1, last.epoch)
			if replicated {
				expect(b.base-1, last.epoch) // a gap belongs to the epoch before it
			}
		}
		last = b
	}
	if last != nil {
		expect(last.next-1, last.epoch)
	}
	return err
}

func (r *replay) checkProducers(states []log.ProducerSnapshot, premises Premises) error {
	known := make(map[kafka.ProducerID]bool, len(states))
	for _, state := range states {
		known[state.ID] = true
		p := r.byID[state.ID]
		if p == nil && max(state.LastOffset, state.TransactionStart) >= r.completeFrom {
			return fmt.Errorf("the producer state %+v has no batch", state)
		}
		if p != nil && !r.explains(p, state) {
			return fmt.Errorf("the producer state is %+v, but the last batch is %+v, and the open "+
				"transaction starts at %d", state, *p.last, p.open)
		}
	}
	for _, p := range r.producers {
		isRecent := p.last.base >= r.completeFrom &&
			premises.AgesFrom(p.last.timestamp) > premises.ExpiredUpTo
		if !known[p.last.producer] && (isRecent || p.open >= 0) {
			return fmt.Errorf("the batch %+v has no producer state; its open transaction starts at %d",
				*p.last, p.open)
		}
	}
	return nil
}

// explains reports whether a producer's batches lead to a state.
func (r *replay) explains(p *producer, state log.ProducerSnapshot) bool {
	switch {
	case !r.mayBegin(state.TransactionStart, p.open):
		return false
	case p.last.base < r.completeFrom:
		return true // compaction may have removed a later batch
	case state.Epoch != p.last.producerEpoch:
		return false
	case p.last.isMarker():
		return state.TransactionStart < 0
	}
	return state.LastOffset == p.last.next-1 && state.LastSequence == p.last.lastSequence
}

// checkStable checks a leader's last stable offset, and that compaction has respected it. On a
// follower, reading that offset would prune the list of transactions, and so change the run.
func (r *replay) checkStable(l *log.Log, leader Replica) error {
	if !leader.Leads() {
		return nil
	}
	start := l.LocalStartOffset()
	decided := max(start, r.stableEnd(l.LogEndOffset()))
	if end := l.CompactedEndOffset(); end > decided {
		return fmt.Errorf("it is compacted up to offset %d, but a transaction is open from %d", end,
			decided)
	}
	got := leader.LastStableOffset()
	want := min(leader.HighWatermark(), max(start, r.stableEnd(leader.HighWatermark())))
	most := want
	if !leader.IsSettled() {
		most = decided // as in Kafka, a producer snapshot omits transactions that have a marker
	}
	mayBeHeld := r.completeFrom > 0 && got <= r.completeFrom // by records that the files lack
	if got > most || (got < want && !mayBeHeld) {
		return fmt.Errorf("the last stable offset is %d instead of %d, with the high watermark %d", got,
			want, leader.HighWatermark())
	}
	return nil
}
