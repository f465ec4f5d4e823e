package broker

import (
	"time"

	"odradek/core/batch"
	"odradek/core/coordinator"
	"odradek/core/kafka"
	"odradek/core/task"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// A transactional batch that comes too late must not be appended: nobody would write an end marker
// behind it, and consumers with isolation.level=read_committed would wait there for ever. So the
// first batch of a transaction has the coordinator asked, which since KIP-890 enters the partition
// into the transaction by that. Its answer is worth nothing once an end marker has come meanwhile:
//
//	batch arrives --> entrance --> the coordinator says yes --> allowed --> appended
//	                     ^------- an end marker takes it away -----^
//
// Source: KIP-890; Kafka's VerificationStateEntry.

// entrance is a producer on its way into a transaction in a partition.
type entrance struct {
	epoch kafka.ProducerEpoch
	// allowed is set when the coordinator has said yes.
	allowed bool
}

// admits reports whether a transactional batch may be appended now.
func (h *partition) admits(b batch.Batch) bool {
	if h.Log.InTransaction(b.ProducerID(), b.ProducerEpoch()) {
		return true
	}
	e := h.entrances[b.ProducerID()]
	return e != nil && e.allowed && e.epoch == b.ProducerEpoch()
}

// mayWrite tells whether a transactional batch of a client may be appended. It sets e.outside where
// the coordinator has to be asked first, or something of the producer's waits for that.
func (h *partition) mayWrite(e *produceEntry, b batch.Batch, version int16) kafka.ErrorCode {
	switch id := b.ProducerID(); {
	case !e.entered:
		e.outside = h.entering[id] != nil || !h.admits(b)
	case !h.admits(b) && e.enteredIn != h.termsOver:
		return kafka.ErrNotLeaderOrFollower // the producer sends it again, and enters anew
	case !h.admits(b):
		return h.endedCode(id, b.ProducerEpoch())
	case version >= 12 && !h.Log.KnowsProducer(id) && b.BaseSequence() != 0:
		return kafka.ErrOutOfOrderSequenceNumber
	}
	return kafka.None
}

// endedCode refuses a batch that an end marker has overtaken. If that has raised the producer's
// epoch, as an abort for want of time does, the producer can abort and go on; INVALID_TXN_STATE
// would end it. Source: Kafka, UnifiedLog.analyzeAndValidateProducerState.
func (h *partition) endedCode(id kafka.ProducerID, epoch kafka.ProducerEpoch) kafka.ErrorCode {
	if h.Log.HasLaterEpoch(id, epoch) {
		return kafka.ErrInvalidProducerEpoch
	}
	return kafka.ErrInvalidTxnState
}

// entered is called when a transactional batch is in the log, which says the rest.
func (h *partition) entered(id kafka.ProducerID) { delete(h.entrances, id) }

// endEntrance is called for an end marker. One that was under way before the producer's epoch began
// is of the transaction before.
func (h *partition) endEntrance(marker batch.Batch, bumped bool) {
	e := h.entrances[marker.ProducerID()]
	if e != nil && !(bumped && marker.ProducerEpoch() == e.epoch) {
		delete(h.entrances, marker.ProducerID())
	}
}

// enter lets a producer write to a partition as part of its transaction. With add the partition is
// entered into the transaction, else it must be there, unless
// transaction.partition.verification.enable is off. The code is the coordinator's, or
// NOT_LEADER_OR_FOLLOWER if this shard has ceased to lead the partition meanwhile.
func (s *Shard) enter(t *task.Task, host *partition, id string, producer coordinator.Producer,
	add bool) kafka.ErrorCode {
	if host.Log.InTransaction(producer.ID, producer.Epoch) {
		return kafka.None
	}
	if other := host.entrances[producer.ID]; other != nil && other.epoch > producer.Epoch {
		return kafka.ErrProducerFenced
	}
	if host.entrances == nil {
		host.entrances = map[kafka.ProducerID]*entrance{}
	}
	e := &entrance{epoch: producer.Epoch}
	host.entrances[producer.ID] = e
	if !add && !s.node.Transactions.Verification {
		e.allowed = true
		return kafka.None
	}
	term := host.termsOver
	code := s.askToEnter(t, host, id, producer, add)
	switch {
	case host.termsOver != term:
		return kafka.ErrNotLeaderOrFollower
	case host.entrances[producer.ID] != e:
		return host.endedCode(producer.ID, producer.Epoch)
	}
	if e.allowed = code == kafka.None; !e.allowed {
		delete(host.entrances, producer.ID)
	}
	return code
}

// enterPauseMin is the first pause before a coordinator of another broker is asked again, while it
// ends the producer's transaction before. That takes about as long as to replicate an end marker.
const enterPauseMin = 500 * time.Microsecond

// askToEnter asks the coordinator, wherever it is.
func (s *Shard) askToEnter(t *task.Task, host *partition, id string, producer coordinator.Producer,
	add bool) kafka.ErrorCode {
	one := kmsg.NewAddPartitionsToTxnRequestTransaction()
	one.TransactionalID, one.VerifyOnly = id, !add
	one.ProducerID, one.ProducerEpoch = int64(producer.ID), int16(producer.Epoch)
	one.Topics = []kmsg.AddPartitionsToTxnRequestTransactionTopic{{Topic: host.Topic,
		Partitions: []int32{int32(host.Partition.Partition)}}}
	until := t.Now().Plus(transactionPatience)
	for pause := enterPauseMin; ; pause = min(2*pause, tellAgainPause) {
		answer := s.askCoordinatorToEnter(t, &one)
		if answer == nil {
			return kafka.ErrNetworkException
		}
		code := kafka.ErrorCode(answer.Topics[0].Partitions[0].ErrorCode)
		if code != kafka.ErrConcurrentTransactions || t.Now() >= until {
			return code
		}
		t.Sleep(pause)
	}
}

func (s *Shard) askCoordinatorToEnter(t *task.Task,
	one *kmsg.AddPartitionsToTxnRequestTransaction) *kmsg.AddPartitionsToTxnResponseTransaction {
	home, ok := s.coordinatorHome(&s.coordinatorTypes.transaction, one.TransactionalID)
	if !ok {
		return nil
	}
	leader := s.image.Partition(home.partition).Leader
	if leader != s.node.NodeID {
		answer := s.entriesAt(leader).ask(t, *one)
		if answer == nil || len(answer.Topics) != 1 || len(answer.Topics[0].Partitions) != 1 {
			return nil
		}
		return answer
	}
	added := s.addPartitions(t, coordinator.Client{}, one, true)
	return &added
}

// line is where the entries of a connection stand that wait: behind a producer, all of them, so
// that they are appended in the order of the requests whoever writes them.
type line struct {
	producer kafka.ProducerID
	entries  int
}

// standInLine has one more entry of a connection wait, and says behind which producer.
func (h *partition) standInLine(of *session, producer kafka.ProducerID) kafka.ProducerID {
	if h.entering == nil {
		h.entering, h.lines = map[kafka.ProducerID][]delayedEntry{}, map[*session]line{}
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
func (h *partition) leaveLine(of *session) {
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
func (s *Shard) enterProduce(leg *produceLeg, entry int, host *partition) {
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
	id := host.standInLine(leg.produce.ticket.session, e.verdict.Batch.ProducerID())
	host.entering[id] = append(host.entering[id], delayedEntry{leg, entry})
	if len(host.entering[id]) == 1 {
		s.world.Loop.Spawn("enter a transaction", func(t *task.Task) { s.appendEntering(t, host, id) })
	}
}

// appendEntering appends what waits of a producer, in order.
func (s *Shard) appendEntering(t *task.Task, host *partition, id kafka.ProducerID) {
	for len(host.entering[id]) > 0 {
		d := host.entering[id][0]
		s.appendEntered(t, host, &d)
		// Only now: while the entry is listed, later ones wait behind it.
		s.enteringBytes -= len(d.leg.produce.entries[d.entry].records)
		host.entering[id] = host.entering[id][1:]
		host.leaveLine(d.leg.produce.ticket.session)
		d.leg.entryIsDone()
	}
	delete(host.entering, id)
}

// appendEntered appends one entry when its producer may write and the journal has room.
func (s *Shard) appendEntered(t *task.Task, host *partition, d *delayedEntry) {
	p := d.leg.produce
	e, outcome := &p.entries[d.entry], &p.response.Partitions[d.entry]
	b, version, code := e.verdict.Batch, p.header.Version, kafka.None
	if b.IsTransactional() {
		producer := coordinator.Producer{ID: b.ProducerID(), Epoch: b.ProducerEpoch()}
		code = s.enter(t, host, string(p.request.TransactionalID), producer, version >= 12)
		defer host.entered(producer.ID) // what the log has refused begins no transaction
	}
	if code != kafka.None {
		outcome.Fail(enteredCode(code, version))
		if version <= 10 && code == kafka.ErrTransactionAbortable {
			outcome.ErrorMessage = "Partition was not added to the transaction"
		}
		e.pending = false
		return
	}
	for e.entered, e.enteredIn = true, host.termsOver; ; {
		if host.retired {
			outcome.Error, e.pending = s.absentCode(e.id), false
			return
		}
		if !s.isCongested(d.leg, d.entry) && d.leg.appendTo(host, d.entry) {
			return
		}
		// An error is the journal's failure, which the append then answers.
		_ = s.journal.AwaitReady(t, max(len(e.records), e.roomWanted), kafka.Never)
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
