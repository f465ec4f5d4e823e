package outputs

import (
	"slices"

	"odradek/core/batch"
	grouprecord "odradek/core/coordinator/group/record"
	sharerecord "odradek/core/coordinator/sharestate/record"
	txnrecord "odradek/core/coordinator/txn/record"
	"odradek/core/kafka"
	"odradek/replica"
)

const (
	// versionsMax limits the committed records that are kept for a key.
	versionsMax = 16
	// keysMax limits the keys of a partition. A long run starts again when it reaches the limit.
	keysMax = 1 << 14
)

// ledger has the records that the leaders of one partition have appended.
type ledger struct {
	id    kafka.TopicPartition
	topic string
	// known is the offset of a metadata image that has the topic.
	known kafka.Offset
	// pending has the records that are neither committed nor known to be lost, in append order.
	pending []*entry
	// committed has the latest committed records of each key.
	committed map[key]history
	// end and epoch follow from the last committed record.
	end   kafka.Offset
	epoch kafka.LeaderEpoch
	// partial is set if the log may have committed records that the ledger lacks.
	partial bool
}

// key identifies the entries that replace each other. The zero key means that there are none.
type key struct {
	// record is the key of a coordinator's record.
	record string
	// producer is set for a transaction's batch or marker.
	producer    kafka.ProducerID
	hasProducer bool
}

// entry is a coordinator's record, a batch of any topic, or a metadata image.
type entry struct {
	key    key
	offset kafka.Offset
	epoch  kafka.LeaderEpoch
	// leader is the replica that has appended the entry.
	leader *replica.Replica
	// transactional is set for a record that takes effect only if its transaction commits.
	transactional bool
	// value is the decoded entry. A coordinator's record is decoded from raw when it is needed.
	value any
	raw   []byte
	// from and until bound the time in which the entry was the committed state of its key.
	from, until kafka.Instant
}

// appended is the value of the entry that stands for a whole batch.
type appended struct {
	ledger        *ledger
	offset        kafka.Offset
	producer      kafka.ProducerID
	producerEpoch kafka.ProducerEpoch
	isMarker      bool
}

// history has the latest committed entries of a key, oldest first.
type history []*entry

// with adds an entry that was seen to be committed now.
func (h history) with(e *entry, now kafka.Instant) history {
	e.from = now
	e.until = kafka.Never
	for _, old := range h {
		if !e.transactional {
			old.until = min(old.until, now)
		}
	}
	if len(h) == versionsMax {
		h = slices.Delete(h, 0, 1)
	}
	return append(h, e)
}

// isTruncatedAfter reports whether entries that were current at an instant may have been discarded.
func (h history) isTruncatedAfter(at kafka.Instant) bool {
	return len(h) == versionsMax && h[0].from >= at
}

// mayHaveRevealed reports whether a matching entry may have been current at or after an instant.
func (h history) mayHaveRevealed(since kafka.Instant, matches func(*entry) bool) bool {
	return h.isTruncatedAfter(since) ||
		slices.ContainsFunc(h, func(e *entry) bool { return e.until >= since && matches(e) })
}

// parsers decode the records of each coordinator topic.
var parsers = map[string]func(key, value []byte) (any, error){
	kafka.ConsumerOffsetsTopic:  func(k, v []byte) (any, error) { return grouprecord.Parse(k, v) },
	kafka.TransactionStateTopic: func(k, v []byte) (any, error) { return txnrecord.Parse(k, v) },
	kafka.ShareGroupStateTopic:  func(k, v []byte) (any, error) { return sharerecord.Parse(k, v) },
}

// decoded returns the entry's value, or the error for a record that cannot be decoded.
func (e *entry) decoded() any {
	if e.value == nil {
		value, err := parsers[e.leader.Topic]([]byte(e.key.record), e.raw)
		e.value = value
		if err != nil {
			e.value = err
		}
	}
	return e.value
}

// add notes a batch that a leader is about to append, and returns its entries.
func (l *ledger) add(leader *replica.Replica, b batch.Batch, codecs *batch.Codecs) []*entry {
	base, epoch := b.BaseOffset(), b.LeaderEpoch()
	if base < l.end && epoch < l.epoch {
		return nil // a deposed leader's batch will be truncated
	}
	if base < l.end || len(l.committed) >= keysMax {
		// Committed records have been lost, which some faults permit, or there are too many.
		clear(l.committed)
		l.partial = true
		l.end = min(l.end, base)
	}
	l.pending = slices.DeleteFunc(l.pending, func(e *entry) bool {
		return e.offset >= base && e.epoch <= epoch // it was truncated, or its append failed
	})
	first := len(l.pending)
	whole := &entry{offset: base, epoch: epoch, leader: leader, value: &appended{ledger: l,
		offset: base, producer: b.ProducerID(), producerEpoch: b.ProducerEpoch(),
		isMarker: b.IsControl()}}
	if b.IsTransactional() {
		whole.key = key{producer: b.ProducerID(), hasProducer: true}
	}
	l.pending = append(l.pending, whole)
	if parsers[l.topic] == nil || b.IsControl() {
		return l.pending[first:]
	}
	for records := b.Records(batch.Limits{Codecs: codecs, Passing: true}); records.Next(); {
		r := records.Record()
		l.pending = append(l.pending, &entry{key: key{record: string(r.Key)}, offset: base,
			epoch: epoch, leader: leader, transactional: b.IsTransactional(),
			raw: slices.Clone(r.Value)})
	}
	return l.pending[first:]
}

// committedEnd returns the end of the records that a replica shows to be committed. The rules I-*
// check that a high watermark waits for the followers.
func committedEnd(r *replica.Replica) kafka.Offset {
	return min(r.HighWatermark(), r.Log.FlushedEndOffset())
}

// settle asks the replicas that have appended the pending entries about them.
func (l *ledger) settle(now kafka.Instant) {
	isDue := func(e *entry) bool { return e.offset < committedEnd(e.leader) }
	for {
		i := slices.IndexFunc(l.pending, isDue)
		if i < 0 {
			return
		}
		l.settleBy(l.pending[i].leader, now)
	}
}

// settleBy ends the wait of the entries whose offsets a replica has committed. An entry is lost if
// the replica has a record of another leader epoch in its place.
func (l *ledger) settleBy(r *replica.Replica, now kafka.Instant) {
	end := committedEnd(r)
	l.pending = slices.DeleteFunc(l.pending, func(e *entry) bool {
		if e.offset >= end {
			return false
		}
		if epoch := r.Log.EpochAt(e.offset); epoch >= 0 && epoch != e.epoch {
			return true
		}
		l.end = max(l.end, e.offset+1)
		l.epoch = e.epoch
		if e.key != (key{}) {
			l.committed[e.key] = l.committed[e.key].with(e, now)
		}
		return true
	})
}
