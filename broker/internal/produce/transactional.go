package produce

import (
	"odradek/broker/internal/session"
	"odradek/core/batch"
	"odradek/core/coordinator"
	"odradek/core/kafka"
	"odradek/core/task"
)

// checkTransaction tells whether a transactional batch of a client may be appended. It sets e.outside where
// the coordinator has to be asked first, or something of the producer's waits for that.
func (h *partition) checkTransaction(e *produceEntry, b batch.Batch,
	version int16) kafka.ErrorCode {
	switch id := b.ProducerID(); {
	case !e.verified:
		e.unverified = h.verifying[id] != nil || !h.IsVerified(b)
	case !h.IsVerified(b) && e.verifiedIn != h.LeadershipsLost:
		return kafka.ErrNotLeaderOrFollower // the producer sends it again, and enters anew
	case !h.IsVerified(b):
		return h.TransactionEndedCode(id, b.ProducerEpoch())
	case version >= 12 && !h.Log.KnowsProducer(id) && b.BaseSequence() != 0:
		return kafka.ErrOutOfOrderSequenceNumber
	}
	return kafka.None
}

// connectionQueue is where the entries of a connection stand that wait: behind a producer, all of them, so
// that they are appended in the order of the requests whoever writes them.
type connectionQueue struct {
	producer kafka.ProducerID
	entries  int
}

// joinQueue has one more entry of a connection wait, and says behind which producer.
func (h *partition) joinQueue(of *session.Session, producer kafka.ProducerID) kafka.ProducerID {
	if h.verifying == nil {
		h.verifying, h.queues = map[kafka.ProducerID][]delayedEntry{},
			map[*session.Session]connectionQueue{}
	}
	l, waits := h.queues[of]
	if !waits {
		l.producer = producer
	}
	l.entries++
	h.queues[of] = l
	return l.producer
}

// leaveQueue is called when an entry of a connection is done.
func (h *partition) leaveQueue(of *session.Session) {
	l := h.queues[of]
	if l.entries--; l.entries == 0 {
		delete(h.queues, of)
		return
	}
	h.queues[of] = l
}

// queueForVerification has an entry of a Produce request wait until its producer may write. What the
// producer sends to the partition after it waits behind it, and so does what comes over the same
// connection.
func (s *Handler) queueForVerification(leg *produceLeg, entry int, hosted *partition) {
	e := &leg.produce.entries[entry]
	if len(hosted.verifying) > 0 && s.verifyingBytes+len(e.records) > deferredBytesMax {
		outcome := &leg.produce.response.Partitions[entry]
		outcome.Error = kafka.ErrRequestTimedOut
		outcome.ErrorMessage = "too much waits for transaction coordinators"
		e.pending = false
		return
	}
	leg.waiting++
	s.verifyingBytes += len(e.records)
	id := hosted.joinQueue(leg.produce.ticket.Session, e.verdict.Batch.ProducerID())
	hosted.verifying[id] = append(hosted.verifying[id], delayedEntry{leg, entry})
	if len(hosted.verifying[id]) == 1 {
		s.World.Loop.Spawn("enter a transaction", func(t *task.Task) { s.drainVerifying(t, hosted, id) })
	}
}

// drainVerifying appends what waits of a producer, in order.
func (s *Handler) drainVerifying(t *task.Task, hosted *partition, id kafka.ProducerID) {
	for len(hosted.verifying[id]) > 0 {
		d := hosted.verifying[id][0]
		s.verifyAndAppend(t, hosted, &d)
		// Only now: while the entry is listed, later ones wait behind it.
		s.verifyingBytes -= len(d.leg.produce.entries[d.entry].records)
		hosted.verifying[id] = hosted.verifying[id][1:]
		hosted.leaveQueue(d.leg.produce.ticket.Session)
		d.leg.entryDone()
	}
	delete(hosted.verifying, id)
}

// verifyAndAppend appends one entry when its producer may write and the journal has room.
func (s *Handler) verifyAndAppend(t *task.Task, hosted *partition, d *delayedEntry) {
	p := d.leg.produce
	e, outcome := &p.entries[d.entry], &p.response.Partitions[d.entry]
	b, version, code := e.verdict.Batch, p.header.Version, kafka.None
	if b.IsTransactional() {
		producer := coordinator.Producer{ID: b.ProducerID(), Epoch: b.ProducerEpoch()}
		code = s.transactions.VerifyPartition(t, hosted.Hosted, string(p.request.TransactionalID),
			producer, version >= 12)
		defer hosted.ClearVerification(producer.ID) // what the log has refused begins no transaction
	}
	if code != kafka.None {
		outcome.Fail(verificationCode(code, version))
		if version <= 10 && code == kafka.ErrTransactionAbortable {
			outcome.ErrorMessage = "Partition was not added to the transaction"
		}
		e.pending = false
		return
	}
	for e.verified, e.verifiedIn = true, hosted.LeadershipsLost; ; {
		if hosted.Retired {
			outcome.Error, e.pending = s.partitions.AbsentCode(e.id), false
			return
		}
		if !s.isCongested(d.leg, d.entry) && d.leg.appendTo(hosted, d.entry) {
			return
		}
		// An error is the journal's failure, which the append then answers.
		_ = s.store.Journal.AwaitReady(t, max(len(e.records), e.spaceNeeded), kafka.Never)
	}
}

// verificationCode is what a producer is told for a code of the coordinator's: old ones do not know all
// of them, and try again after NOT_ENOUGH_REPLICAS. Source: Kafka, AddPartitionsToTxnManager.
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
