package clients

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/assert"
	"odradek/core/base/units"
	"odradek/core/kafka"
	"odradek/jepsen/history"
	"odradek/lab/player/clients/ledger"
)

var errEnded = errors.New("the producer's process has ended")

// endAttempt handles the response to a batch, or the error that took its place.
func (p *producer) endAttempt(b *pendingBatch, response kmsg.Response, err error) {
	if b.finished { // it expired in flight
		if err != nil {
			p.Refresh()
		}
		return
	}
	if err != nil {
		p.retryOrFail(b, err)
		return
	}
	result := resultFor(b.queue.partition, response.(*kmsg.ProduceResponse))
	code := kafka.ErrorCode(result.ErrorCode)
	if code == kafka.None || code == kafka.ErrDuplicateSequenceNumber {
		p.acknowledge(b, result.BaseOffset)
		return
	}
	if !mayHaveAppended(code) {
		b.doubts--
	}
	if code == kafka.ErrInvalidRecord && len(result.ErrorRecords) > 0 {
		p.fail(b, explained(result.ErrorCode, result.ErrorRecords[0].ErrorMessage), "")
		return
	}
	p.retryOrFail(b, code)
	hint := knownLeader{
		Broker: result.CurrentLeader.LeaderID,
		Epoch:  result.CurrentLeader.LeaderEpoch,
	}
	if hint.Broker > 0 {
		p.Learn(b.queue.partition, hint)
	}
}

func resultFor(partition ledger.Partition,
	response *kmsg.ProduceResponse) (found *kmsg.ProduceResponseTopicPartition) {
	for _, topic := range response.Topics {
		for i, result := range topic.Partitions {
			if topic.Topic == partition.Topic && result.Partition == partition.Index {
				found = &topic.Partitions[i]
			}
		}
	}
	assert.That(found != nil, "a Produce response has every partition of its request")
	return found
}

// mayHaveAppended reports whether a broker can return an error after it has appended the batch.
func mayHaveAppended(code kafka.ErrorCode) bool {
	switch code {
	case kafka.ErrRequestTimedOut, kafka.ErrNotLeaderOrFollower, kafka.ErrKafkaStorageError,
		kafka.ErrNotEnoughReplicasAfterAppend, kafka.ErrUnknownServerError,
		kafka.ErrUnknownTopicOrPartition, kafka.ErrNetworkException:
		return true
	}
	return false
}

// retryOrFail handles an attempt that ended with an error.
func (p *producer) retryOrFail(b *pendingBatch, err error) {
	q := b.queue
	b.lastError = err
	retriable := retriable(err)
	switch codeOf(err) {
	case kafka.ErrOutOfOrderSequenceNumber, kafka.ErrUnknownProducerID:
		// An earlier batch may still fill the gap. Otherwise only a new epoch helps, which a
		// transactional producer gets by aborting.
		retriable = !b.isOldest() || b.transaction() == nil
		q.hasGap = q.hasGap || (retriable && b.isOldest())
	default:
		if retriable {
			p.Refresh()
		}
	}
	if !retriable || b.attempts > p.config.Retries {
		p.fail(b, err, "")
		return
	}
	b.readyAt = p.Now().Plus(p.BackoffAfter(b.attempts))
	if b.readyAt < b.expiresAt {
		p.narrateOnce(q, fmt.Sprint(b.broker, err),
			"will retry %s: the attempt at broker-%d ended with %v",
			describeRecords(b.records), b.broker, err)
	}
	q.remove(b)
	// Without idempotence each failed batch goes to the very front, which can reorder them.
	at := 0
	for p.config.Idempotent && at < len(q.waiting) && b.follows(q.waiting[at]) {
		at++
	}
	q.waiting = slices.Insert(q.waiting, at, b)
}

// restartSequence numbers a partition's batches from 0 in the next epoch (KIP-360). The broker
// cannot recognize their earlier attempts then, so they become new operations of the history.
func (p *producer) restartSequence(q *queue) {
	q.hasGap = false
	if p.epoch+q.bumps == math.MaxInt16 {
		return // without a further epoch, the batches fail with OUT_OF_ORDER_SEQUENCE_NUMBER
	}
	q.sequence = 0
	q.bumps++
	for _, b := range q.front() {
		b.completeOperation(nil, kafka.ErrOutOfOrderSequenceNumber)
		b.encoded = nil
	}
	p.narrateOnce(q, "new epoch", "restarts its sequence numbers for %s in producer epoch %d",
		q.partition, p.epoch+q.bumps)
}

// dropHopeless fails the batches that have expired, or whose transaction cannot take them.
func (p *producer) dropHopeless(q *queue) {
	for before := -1; before != p.pending; {
		before = p.pending
		for _, b := range q.front() {
			if err := p.rejection(b); err != nil {
				p.fail(b, err, "")
			} else if b.expiresAt <= p.Now() {
				p.fail(b, cmp.Or[error](b.lastError, kafka.ErrRequestTimedOut),
					" after "+units.Duration(p.config.DeliveryTimeout))
			}
		}
	}
}

// acknowledge reports success. offset is that of the first record, or -1 if it is unknown.
func (p *producer) acknowledge(b *pendingBatch, offset int64) {
	for i, r := range b.records {
		r.Unconfirmed = p.config.Acks == 0
		r.Broker = b.broker
		if offset >= 0 {
			r.Offset = offset + int64(i)
		}
	}
	if offset >= 0 {
		b.completeOperation(&offset, nil)
	} else {
		b.completeOperation(nil, nil)
	}
	p.finish(b, ledger.Acknowledged)
	p.narrateAcknowledged(b, offset)
}

// fail reports an error. after says when the batch expired, if it has.
func (p *producer) fail(b *pendingBatch, err error, after string) {
	for _, r := range b.records {
		r.Rejected = after == "" && !retriable(err)
	}
	b.completeOperation(nil, err)
	p.finish(b, b.failure())
	p.report(err)
	if b.transaction() != nil {
		p.spoil(err)
	} else if p.config.Idempotent && b.encoded != nil {
		// If later batches have been sent, their responses tell whether this one has left a gap.
		isNumbered := func(other *pendingBatch) bool { return other.encoded != nil }
		b.queue.hasGap = b.queue.hasGap || !slices.ContainsFunc(b.queue.front(), isNumbered)
	}
	p.narrateFailed(b, err, after)
}

// Crash accounts for the records that were pending when the process ended.
func (p *producer) Crash() {
	if p.pending > 0 {
		p.Narrate("ends with %s pending", units.Plural(int64(p.pending), "record"))
	}
	p.admit()
	for _, q := range p.queues {
		for _, b := range slices.Concat(q.inFlight, q.waiting) {
			b.completeOperation(nil, errEnded)
			for _, r := range b.records {
				r.Rejected = true
				p.Ledger.Resolve(r, b.failure())
			}
		}
	}
	p.queues = nil
	p.pending = 0
}

// Unfinished returns a completion for each send in progress. It says how many copies the attempts
// so far may have appended.
func (p *producer) Unfinished() (events []history.Event) {
	for _, q := range p.queues {
		for _, b := range q.front() {
			if b.operation != nil {
				e := history.Event{Type: history.Info, Attempts: b.doubts, Error: "unfinished"}
				events = append(events, b.operation.Completion(e))
			}
		}
	}
	return events
}

func (p *producer) finish(b *pendingBatch, outcome ledger.Outcome) {
	b.finished = true
	b.queue.remove(b)
	for _, r := range b.records {
		p.Ledger.Resolve(r, outcome)
	}
	p.pending -= len(b.records)
	p.Changed.Broadcast()
}

// failure returns the outcome of a batch that will not be acknowledged.
func (b *pendingBatch) failure() ledger.Outcome {
	if b.doubts > 0 {
		return ledger.Unknown
	}
	return ledger.Failed
}

func (b *pendingBatch) completeOperation(offset *int64, err error) {
	if b.operation == nil {
		return
	}
	result := history.Event{Offset: offset}
	if b.doubts > 1 {
		result.Attempts = b.doubts
	}
	b.operation.Complete(result, err, b.doubts > 0)
	b.operation = nil
}
