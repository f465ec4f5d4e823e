package clients

import (
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/task"
	"odradek/jepsen/check"
	"odradek/jepsen/check/transactions"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/chance"
	"odradek/sim/client"
	"odradek/sim/exempt"
)

// txnProducer is a transactional producer. Each transaction writes to some partitions, often
// commits a group offset, and commits or aborts. Each transaction uses either the old protocol or
// the new one of KIP-890, chosen at random. Some producers share a transactional ID and fence each
// other; some let transactions time out. txn_verify.go checks the outcome.
type txnProducer struct {
	*harness.Actor
	shared *workload
	// id is the transactional ID. offsetPartition is the partition whose group offset only this
	// producer commits.
	id              string
	offsetPartition int32
	// member is the member ID for offset commits, or "".
	member string
	conn   *client.Conn
	// producer is NoProducerID before the first InitProducerId and after an error. epoch is its epoch.
	producer kafka.ProducerID
	epoch    kafka.ProducerEpoch
	// initialized is when the producer last sent a successful InitProducerId.
	initialized kafka.Instant
	// old is set if the last transaction used the old protocol.
	old     bool
	timeout time.Duration
	// began is a lower bound for the current transaction's start time.
	began     kafka.Instant
	sequences [transactedPartitions]kafka.Sequence
	count     int
	// abortedEarly is set if the last transaction was aborted with a batch in flight. The epoch must
	// be bumped before the next transaction.
	abortedEarly bool
	// seenTo is the highest offset that the producer's read_committed fetches have reached in each
	// partition.
	seenTo [transactedPartitions]int64
	// unsure is set if a non-transactional offset commit was not acknowledged, and so may still take
	// effect.
	unsure bool
	// committed is when the last committed transaction with an offset began, or 0.
	committed check.Event
	// late is the last EndTxn request, which transact sometimes sends again as a delayed duplicate. It
	// is nil with the protocol before KIP-890, in which a duplicate would end the next transaction.
	late *kmsg.EndTxnRequest
	// marked is true for the partitions that must have the last transaction's marker before they
	// accept records of the next transaction; see recordMarkers.
	marked [transactedPartitions]bool
}

// attempt is one transaction and its known outcome.
type attempt struct {
	transactions.Transaction
	// counts holds the number of records sent to each partition.
	counts [transactedPartitions]int
	// stable is set if OffsetFetch reported the group's offset as stable after this transaction had
	// sent an offset commit. That is legal only if the transaction had already ended, for example by
	// timing out.
	stable bool
}

const (
	// One mixed run in transactorsOneIn has transactional producers.
	transactorsOneIn     = 3
	transacted           = "transacted"
	transactedGroup      = "transacted-group"
	transactedPartitions = 3
	// transactorTries limits the attempts per request during faults.
	transactorTries = 30
	transactorPause = 10 * time.Millisecond
)

func (w *workload) newTransactor(a *harness.Actor) harness.Role {
	a.ShortTimeouts = true
	m := &txnProducer{Actor: a, shared: w, producer: kafka.NoProducerID,
		offsetPartition: int32(len(w.transactors))}
	m.id = fmt.Sprintf("transactor-%d", len(w.transactors)/2) // two producers share each ID
	w.transactors = append(w.transactors, m)
	a.Outlive(config.TransactionalIDExpirationMs)
	return m
}

func (p *txnProducer) Step(t *task.Task, op *chance.Stream) {
	if p.shared.transactedID == (kafka.TopicID{}) &&
		!p.ensureTopic(t, transacted, &p.shared.transactedID) {
		return
	}
	// A client that switches to the new protocol bumps its epoch first. Otherwise its writes could
	// join the previous transaction until the markers are written (KAFKA-18227).
	old := op.OneIn(3)
	if (p.producer == kafka.NoProducerID || p.old && !old || p.abortedEarly) &&
		!p.initProducerID(t, op) {
		return
	}
	p.old, p.abortedEarly = old, false
	p.transact(t, op, old)
}

// Finish closes the connection to the coordinator.
func (p *txnProducer) Finish(*task.Task) { p.disconnect() }

func (p *txnProducer) disconnect() {
	if p.conn != nil {
		p.conn.Close()
		p.conn = nil
	}
}

// ensureTopic creates one of the workload's topics unless it exists, and stores its ID in id.
func (p *txnProducer) ensureTopic(t *task.Task, name string, id *kafka.TopicID) bool {
	policy := config.CleanupDelete
	// Compaction is safe for this topic, because each record has a unique key.
	if name == transacted && p.Run.Shape.Compacts {
		policy = config.CleanupCompact
	}
	return EnsureTopic(p.Actor, t, name, transactedPartitions, policy, id)
}

// initProducerID sends InitProducerId, which also aborts any open transaction of the transactional
// ID.
func (p *txnProducer) initProducerID(t *task.Task, op *chance.Stream) bool {
	q := kmsg.NewPtrInitProducerIDRequest()
	q.SetVersion(harness.DrawVersion(op, 0, 5))
	p.timeout = 200*time.Millisecond + time.Duration(op.Below(3000))*time.Millisecond
	p.timeout = min(p.timeout, p.Run.Lifetime(config.TransactionMaxTimeoutMs))
	q.TransactionalID, q.TransactionTimeoutMillis = &p.id, int32(p.timeout.Milliseconds())
	if p.producer != kafka.NoProducerID && q.Version >= 3 {
		q.ProducerID, q.ProducerEpoch = int64(p.producer), int16(p.epoch)
	}
	replaced := q.ProducerID >= 0 && p.isReplaced()
	called := p.Run.World.Now()
	response, ok := p.coordinate(t, op, q).(*kmsg.InitProducerIDResponse)
	if !ok || response.ErrorCode != 0 {
		p.producer = kafka.NoProducerID
		return false
	}
	isNew := p.noteUse(kafka.ProducerID(response.ProducerID), called)
	if replaced && !isNew {
		p.Violation("P-EpochFenced", "A fenced producer cannot bump its epoch.",
			"InitProducerId accepted fenced epoch %d of %s", p.epoch, p.id)
	}
	p.initialized = called
	p.producer = kafka.ProducerID(response.ProducerID)
	p.epoch = kafka.ProducerEpoch(response.ProducerEpoch)
	p.sequences, p.marked = [transactedPartitions]kafka.Sequence{}, [transactedPartitions]bool{}
	return true
}

// idUse is what the clients know about a transactional ID.
type idUse struct {
	producers []kafka.ProducerID
	// renewed is when the latest request was sent that has certainly restarted the ID's lifetime.
	renewed kafka.Instant
}

// noteUse records a request that has changed the state of the transactional ID. It reports whether
// the ID has received another producer ID, which shows that it had expired.
//
// Rule P-IDKept: A transactional ID keeps its producer ID until it has been unused for
// transactional.id.expiration.ms.
func (p *txnProducer) noteUse(producer kafka.ProducerID, called kafka.Instant) (isNew bool) {
	use := p.shared.uses[p.id]
	isNew = !slices.Contains(use.producers, producer)
	if isNew && len(use.producers) > 0 && !p.Run.Cluster.LossAllowed() {
		used := min(use.renewed, called)
		isDue := p.Run.MayHaveExpired(config.TransactionalIDExpirationMs, used)
		if !expiredTransactionalID.Excuses(p.Run.World, isDue) {
			p.Violation("P-IDKept", "A transactional ID does not expire early.",
				"%s has the new producer ID %d, %v after its last use", p.id, producer,
				p.Run.World.Now().Since(used))
		}
	}
	if isNew {
		use.producers = append(use.producers, producer)
	}
	use.renewed = max(use.renewed, called)
	p.shared.uses[p.id] = use
	return isNew
}

// Exemption from P-IDKept: The lifetime counts from the last use, by any two clocks of the nodes.
var expiredTransactionalID = exempt.New("expired-transactional-id")

// isReplaced reports whether another producer is known to have taken over the transactional ID.
func (p *txnProducer) isReplaced() bool {
	return slices.ContainsFunc(p.shared.transactors, func(other *txnProducer) bool {
		return other.id == p.id && other.producer == p.producer && other.epoch > p.epoch
	})
}

// attempt records the start of a transaction.
func (p *txnProducer) attempt(name string) *attempt {
	p.began = p.Run.World.Now()
	begun := p.Run.Recorder.Stamp()
	one := &attempt{Transaction: transactions.Transaction{Name: name, Begun: check.Event(begun),
		Operation: p.Run.Recorder.Operation(p.Process, begun),
		Producer:  transactions.Producer{TransactionalID: p.id, ID: p.producer, Epoch: p.epoch}}}
	one.Call, one.Outcome = check.Never, check.Failed
	p.shared.attempts = append(p.shared.attempts, one)
	return one
}

// transact runs one transaction.
func (p *txnProducer) transact(t *task.Task, op *chance.Stream, old bool) {
	p.count++
	one := p.attempt(fmt.Sprintf("%s/%d", p.Name, p.count))
	for range 1 + op.Below(4) {
		if !p.write(t, op, one, int32(op.Below(transactedPartitions)), old) {
			p.producer = kafka.NoProducerID
			return
		}
	}
	if p.late != nil && op.OneIn(8) {
		p.coordinate(t, op, p.late)
	}
	marker := op.Fork("late marker")
	if partition := int32(marker.Below(transactedPartitions)); !old && p.marked[partition] &&
		one.counts[partition] > 0 && marker.OneIn(4) {
		p.sendStaleMarker(t, &marker, partition)
	}
	if op.OneIn(2) && !p.commitOffset(t, op, one, old) {
		p.producer = kafka.NoProducerID
		return
	}
	if op.OneIn(2) {
		p.sampleCommitted(t, op)
	}
	if op.OneIn(12) {
		p.abortInFlight(t, op, one, old)
		return
	}
	if op.OneIn(10) {
		t.Sleep(p.timeout * 3 / 2)
	}
	if op.OneIn(20) { // the client crashes with the transaction open
		p.producer = kafka.NoProducerID
		return
	}
	if p.conn != nil && op.OneIn(12) { // the client crashes before the response arrives
		one.Call, one.Outcome = check.Event(p.Run.Recorder.Stamp()), check.Unknown
		p.conn.Send(p.endRequest(op, true, old), true)
		p.producer = kafka.NoProducerID
		return
	}
	p.end(t, op, one, !op.OneIn(3), old)
	if !old && p.producer != kafka.NoProducerID && op.OneIn(8) {
		// With the new protocol a client may abort an empty transaction while the previous markers are
		// being written.
		t.Sleep(op.Tail(time.Millisecond))
		p.end(t, op, p.attempt(one.Name+" and nothing"), false, old)
	}
}

// write retries a batch until it has an outcome. It reports false if the transaction cannot
// continue.
func (p *txnProducer) write(t *task.Task, op *chance.Stream, one *attempt, partition int32,
	old bool) bool {
	if old && !p.add(t, op, partition) {
		return false
	}
	b, records := p.batchFor(op, one, partition)
	code := p.send(t, op, transacted, p.shared.transactedPartition(partition), b, old)
	p.sequences[partition] = p.sequences[partition].Plus(records)
	return code == kafka.None
}

// batchFor returns a partition's next batch and its record count.
func (p *txnProducer) batchFor(op *chance.Stream, one *attempt,
	partition int32) (batch.Batch, int32) {
	b := batch.NewBuilder().Producer(p.producer, p.epoch, p.sequences[partition]).Transactional()
	records := int32(1 + op.Below(3))
	for range records {
		value := fmt.Sprintf("%s/%d/%d", one.Name, partition, one.counts[partition])
		one.counts[partition]++
		one.Records = append(one.Records, transactions.Record{
			Partition: p.shared.transactedPartition(partition), Hash: check.HashOf([]byte(value))})
		b.Append(p.World.Clock.Wall(), []byte(value), []byte(value))
	}
	return b.Build(), records
}

// abortInFlight aborts the transaction with a batch in flight.
func (p *txnProducer) abortInFlight(t *task.Task, op *chance.Stream, one *attempt, old bool) {
	partition := int32(op.Below(transactedPartitions))
	if old && !p.add(t, op, partition) {
		p.producer = kafka.NoProducerID
		return
	}
	b, _ := p.batchFor(op, one, partition)
	to := p.shared.transactedPartition(partition)
	if conn := p.Client.Leader(t, to); conn != nil {
		conn.Send(p.produceRequest(op, transacted, to, b, old), true)
	}
	p.abortedEarly = true
	p.end(t, op, one, false, old)
}

// end commits or aborts the transaction and records the outcome.
func (p *txnProducer) end(t *task.Task, op *chance.Stream, one *attempt, commit, old bool) {
	q := p.endRequest(op, commit, old)
	if commit {
		one.Call = check.Event(p.Run.Recorder.Stamp())
	}
	called := p.Run.World.Now()
	var response *kmsg.EndTxnResponse
	again := false
	code := p.retry(t, func() kafka.ErrorCode {
		code := kafka.ErrNetworkException
		var ok bool
		if response, ok = p.coordinate(t, op, q).(*kmsg.EndTxnResponse); ok {
			code = kafka.ErrorCode(response.ErrorCode)
		}
		if harness.IsRetriableInTxn(code) {
			if again = true; commit {
				one.Outcome = check.Unknown // the commit may have taken effect
			}
		}
		return code
	})
	if code == kafka.None && commit {
		one.Outcome, one.Return = check.OK, p.Run.Recorder.Latest()
		if len(one.Offsets) > 0 {
			p.committed = one.Begun
		}
		if one.stable {
			p.Violation("P-StableOffsets", "An offset is not stable while a transaction may change it.",
				"%s received a stable offset while %s had a pending offset commit", p.Name, one.Name)
		}
	}
	if code != kafka.None || old && again {
		// Request a new epoch before the next transaction. An earlier EndTxn may still be in flight, and
		// with the old protocol it could otherwise end that transaction.
		p.producer = kafka.NoProducerID
		return
	}
	if !again && len(one.Records) > 0 { // otherwise the transaction may have ended earlier
		p.noteUse(p.producer, called)
	}
	p.recordMarkers(one, old)
	if p.late = nil; !old {
		p.late = q
		p.producer = kafka.ProducerID(response.ProducerID)
		p.epoch = kafka.ProducerEpoch(response.ProducerEpoch)
		p.sequences = [transactedPartitions]kafka.Sequence{}
	}
}
