package produce

import (
	"odradek/broker/internal/session"
	"odradek/core/batch"
	"odradek/core/coordinator"
	"odradek/core/kafka"
	"odradek/core/task"
)

// checkTransaction returns the error, if any, for a transactional batch. It sets e.unverified if
// the batch, or an earlier one of its producer, must wait for verification.
func (p *partition) checkTransaction(e *produceEntry, b batch.Batch,
	version int16) kafka.ErrorCode {
	switch id := b.ProducerID(); {
	case !e.verified:
		e.unverified = p.verifying[id] != nil || !p.IsVerified(b)
	case !p.IsVerified(b) && e.verifiedIn != p.LeadershipsLost:
		return kafka.ErrNotLeaderOrFollower // the producer retries and is verified again
	case !p.IsVerified(b):
		return p.TransactionEndedCode(id, b.ProducerEpoch())
	case version >= 12 && !p.Log.KnowsProducer(id) && b.BaseSequence() != 0:
		return kafka.ErrOutOfOrderSequenceNumber
	}
	return kafka.None
}

// connectionQueue tracks a connection's entries that wait for verification. They all join the queue
// of the first entry's producer, which preserves request order even if they come from different
// producers.
type connectionQueue struct {
	producer kafka.ProducerID
	entries  int
}

// joinQueue counts a waiting entry of a connection and returns the producer whose queue it joins.
func (p *partition) joinQueue(sess *session.Session, producer kafka.ProducerID) kafka.ProducerID {
	if p.verifying == nil {
		p.verifying, p.queues = map[kafka.ProducerID][]delayedEntry{},
			map[*session.Session]connectionQueue{}
	}
	queue, waits := p.queues[sess]
	if !waits {
		queue.producer = producer
	}
	queue.entries++
	p.queues[sess] = queue
	return queue.producer
}

// leaveQueue is called when an entry of a connection is done.
func (p *partition) leaveQueue(sess *session.Session) {
	queue := p.queues[sess]
	if queue.entries--; queue.entries == 0 {
		delete(p.queues, sess)
		return
	}
	p.queues[sess] = queue
}

// queueForVerification queues an entry until its producer is verified. Later batches for the
// partition from the same producer or connection queue behind it.
func (h *Handler) queueForVerification(leg *produceLeg, entry int, hosted *partition) {
	e := &leg.produce.entries[entry]
	if len(hosted.verifying) > 0 && h.verifyingBytes+len(e.records) > deferredBytesMax {
		outcome := &leg.produce.response.Partitions[entry]
		outcome.Error = kafka.ErrRequestTimedOut
		outcome.ErrorMessage = "the queue of batches awaiting transaction verification is full"
		e.pending = false
		return
	}
	leg.waiting++
	h.verifyingBytes += len(e.records)
	id := hosted.joinQueue(leg.produce.ticket.Session, e.verdict.Batch.ProducerID())
	hosted.verifying[id] = append(hosted.verifying[id], delayedEntry{leg, entry})
	if len(hosted.verifying[id]) == 1 {
		h.verifiers++
		h.World.Loop.Spawn("enter a transaction", func(t *task.Task) { h.drainVerifying(t, hosted, id) })
	}
}

// drainVerifying appends the entries in a producer's queue, in order.
func (h *Handler) drainVerifying(t *task.Task, hosted *partition, id kafka.ProducerID) {
	for len(hosted.verifying[id]) > 0 {
		d := hosted.verifying[id][0]
		h.verifyAndAppend(t, hosted, &d)
		// Dequeue only after the append, so that later entries cannot overtake this one.
		h.verifyingBytes -= len(d.leg.produce.entries[d.entry].records)
		hosted.verifying[id] = hosted.verifying[id][1:]
		hosted.leaveQueue(d.leg.produce.ticket.Session)
		d.leg.entryDone()
	}
	delete(hosted.verifying, id)
	h.verifiers--
	h.verifierEnded.Broadcast()
}

// verifyAndAppend verifies an entry's transaction, waits for journal space, and appends the entry.
func (h *Handler) verifyAndAppend(t *task.Task, hosted *partition, d *delayedEntry) {
	p := d.leg.produce
	e, outcome := &p.entries[d.entry], &p.response.Partitions[d.entry]
	b, version, code := e.verdict.Batch, p.header.Version, kafka.None
	if b.IsTransactional() {
		producer := coordinator.Producer{ID: b.ProducerID(), Epoch: b.ProducerEpoch()}
		code = h.transactions.VerifyPartition(t, hosted.Hosted, string(p.request.TransactionalID),
			producer, version >= 12)
		defer hosted.ClearVerification(producer.ID) // a rejected batch starts no transaction
	}
	if code != kafka.None {
		outcome.Fail(verificationCode(code, version))
		if version <= 10 && code == kafka.ErrTransactionAbortable {
			outcome.ErrorMessage = "Partition was not added to the transaction"
		}
		if code == kafka.ErrPolicyViolation {
			outcome.ErrorMessage = "the transaction has too many partitions; use fewer, or raise " +
				"max.message.bytes of __transaction_state"
		}
		e.pending = false
		return
	}
	for e.verified, e.verifiedIn = true, hosted.LeadershipsLost; ; {
		if hosted.Retired {
			outcome.Error, e.pending = h.partitions.AbsentCode(e.id), false
			return
		}
		if !hosted.isCongested(e) && d.leg.appendTo(hosted, d.entry) {
			return
		}
		hosted.awaitSpace(t, e)
	}
}

// verificationCode maps a coordinator error to a Produce error. Old clients do not know every code,
// but retry on NOT_ENOUGH_REPLICAS. Source: Kafka, AddPartitionsToTxnManager.
func verificationCode(code kafka.ErrorCode, version int16) kafka.ErrorCode {
	switch code {
	case kafka.ErrProducerFenced:
		return kafka.ErrInvalidProducerEpoch
	case kafka.ErrTransactionAbortable:
		if version <= 10 {
			return kafka.ErrInvalidTxnState
		}
	case kafka.ErrConcurrentTransactions:
		if version <= 11 {
			return kafka.ErrNotEnoughReplicas
		}
	case kafka.ErrCoordinatorLoadInProgress, kafka.ErrCoordinatorNotAvailable,
		kafka.ErrNotCoordinator, kafka.ErrNetworkException:
		return kafka.ErrNotEnoughReplicas
	}
	return code
}
