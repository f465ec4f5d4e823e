package produce

import (
	"odradek/broker/internal/session"
	"odradek/core/batch"
	"odradek/core/coordinator"
	"odradek/core/kafka"
	"odradek/core/task"
)

// mayWrite tells whether a transactional batch of a client may be appended. It sets e.outside where
// the coordinator has to be asked first, or something of the producer's waits for that.
func (h *partition) mayWrite(e *produceEntry, b batch.Batch, version int16) kafka.ErrorCode {
	switch id := b.ProducerID(); {
	case !e.entered:
		e.outside = h.entering[id] != nil || !h.IsVerified(b)
	case !h.IsVerified(b) && e.enteredIn != h.LeadershipsLost:
		return kafka.ErrNotLeaderOrFollower // the producer sends it again, and enters anew
	case !h.IsVerified(b):
		return h.TransactionEndedCode(id, b.ProducerEpoch())
	case version >= 12 && !h.Log.KnowsProducer(id) && b.BaseSequence() != 0:
		return kafka.ErrOutOfOrderSequenceNumber
	}
	return kafka.None
}

// line is where the entries of a connection stand that wait: behind a producer, all of them, so
// that they are appended in the order of the requests whoever writes them.
type line struct {
	producer kafka.ProducerID
	entries  int
}

// standInLine has one more entry of a connection wait, and says behind which producer.
func (h *partition) standInLine(of *session.Session, producer kafka.ProducerID) kafka.ProducerID {
	if h.entering == nil {
		h.entering, h.lines = map[kafka.ProducerID][]delayedEntry{}, map[*session.Session]line{}
	}
	l, waits := h.lines[of]
	if !waits {
		l.producer = producer
	}
	l.entries++
	h.lines[of] = l
	return l.producer
}

// leaveLine is called when an entry of a connection is done.
func (h *partition) leaveLine(of *session.Session) {
	l := h.lines[of]
	if l.entries--; l.entries == 0 {
		delete(h.lines, of)
		return
	}
	h.lines[of] = l
}

// enterProduce has an entry of a Produce request wait until its producer may write. What the
// producer sends to the partition after it waits behind it, and so does what comes over the same
// connection.
func (s *Handler) enterProduce(leg *produceLeg, entry int, host *partition) {
	e := &leg.produce.entries[entry]
	if len(host.entering) > 0 && s.enteringBytes+len(e.records) > deferredBytesMax {
		outcome := &leg.produce.response.Partitions[entry]
		outcome.Error = kafka.ErrRequestTimedOut
		outcome.ErrorMessage = "too much waits for transaction coordinators"
		e.pending = false
		return
	}
	leg.waiting++
	s.enteringBytes += len(e.records)
	id := host.standInLine(leg.produce.ticket.Session, e.verdict.Batch.ProducerID())
	host.entering[id] = append(host.entering[id], delayedEntry{leg, entry})
	if len(host.entering[id]) == 1 {
		s.World.Loop.Spawn("enter a transaction", func(t *task.Task) { s.appendEntering(t, host, id) })
	}
}

// appendEntering appends what waits of a producer, in order.
func (s *Handler) appendEntering(t *task.Task, host *partition, id kafka.ProducerID) {
	for len(host.entering[id]) > 0 {
		d := host.entering[id][0]
		s.appendEntered(t, host, &d)
		// Only now: while the entry is listed, later ones wait behind it.
		s.enteringBytes -= len(d.leg.produce.entries[d.entry].records)
		host.entering[id] = host.entering[id][1:]
		host.leaveLine(d.leg.produce.ticket.Session)
		d.leg.entryIsDone()
	}
	delete(host.entering, id)
}

// appendEntered appends one entry when its producer may write and the journal has room.
func (s *Handler) appendEntered(t *task.Task, host *partition, d *delayedEntry) {
	p := d.leg.produce
	e, outcome := &p.entries[d.entry], &p.response.Partitions[d.entry]
	b, version, code := e.verdict.Batch, p.header.Version, kafka.None
	if b.IsTransactional() {
		producer := coordinator.Producer{ID: b.ProducerID(), Epoch: b.ProducerEpoch()}
		code = s.transactions.VerifyPartition(t, host.Hosted, string(p.request.TransactionalID), producer, version >= 12)
		defer host.ClearVerification(producer.ID) // what the log has refused begins no transaction
	}
	if code != kafka.None {
		outcome.Fail(enteredCode(code, version))
		if version <= 10 && code == kafka.ErrTransactionAbortable {
			outcome.ErrorMessage = "Partition was not added to the transaction"
		}
		e.pending = false
		return
	}
	for e.entered, e.enteredIn = true, host.LeadershipsLost; ; {
		if host.Retired {
			outcome.Error, e.pending = s.partitions.AbsentCode(e.id), false
			return
		}
		if !s.isCongested(d.leg, d.entry) && d.leg.appendTo(host, d.entry) {
			return
		}
		// An error is the journal's failure, which the append then answers.
		_ = s.store.Journal.AwaitReady(t, max(len(e.records), e.roomWanted), kafka.Never)
	}
}

// enteredCode is what a producer is told for a code of the coordinator's: old ones do not know all
// of them, and try again after NOT_ENOUGH_REPLICAS. Source: Kafka, AddPartitionsToTxnManager.
func enteredCode(code kafka.ErrorCode, version int16) kafka.ErrorCode {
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
