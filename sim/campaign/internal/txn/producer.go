package txn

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
	"odradek/sim/campaign/internal/clients"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/rpc"
	"odradek/sim/chance"
	"odradek/sim/client"
)

// txnProducer is a transactional producer. Each of its transactions writes records to some
// partitions of transacted, and often an offset of a group, and is committed or aborted. Its
// manners are those of old and of new clients, as it draws them. Some transactors share a
// transactional id, so that each is a zombie when the other has come; some sleep until their time
// is over. What must come of it all is in verify.go.
type txnProducer struct {
	*harness.Actor
	shared *workload
	// id is the transactional id, place the partition whose offset only this one commits.
	id    string
	place int32
	// member is who it commits offsets as, "" for nobody.
	member string
	conn   *client.Conn
	// producer and epoch are NoProducerID before the first, and after an error.
	producer kafka.ProducerID
	epoch    kafka.ProducerEpoch
	// old: its last transaction was as old clients have them.
	old     bool
	timeout time.Duration
	// began is when its present transaction did, at the earliest.
	began     kafka.Instant
	sequences [transactedPartitions]kafka.Sequence
	count     int
	// hasty: it has aborted its last transaction while a batch was on its way. The epoch of that
	// must be over before the next one.
	hasty bool
	// seenTo is how far it has read what is committed, while transactors were at work.
	seenTo [transactedPartitions]int64
	// unsure: an offset that it has committed outside of transactions may still come.
	unsure bool
	// late is its last EndTxn, which the network may bring once more: nil for an old client's, as
	// that would end the next transaction.
	late *kmsg.EndTxnRequest
	// marked are the partitions that have the end marker of its last transaction when they take the
	// first record of the next one; see ended.
	marked [transactedPartitions]bool
}

// attempt is one transaction, and what is known of its end.
type attempt struct {
	transactions.Transaction
	// counts are how many records it has sent to each partition.
	counts [transactedPartitions]int
	// stable: the group's offset was told as a stable one while the transaction had another. So it
	// must have been over by then.
	stable bool
}

const (
	// transactorsOneIn is how many mixed runs there are for each with transactors.
	transactorsOneIn     = 3
	transacted           = "transacted"
	transactedGroup      = "transacted-group"
	transactedPartitions = 3
	// transactorTries is how often a transactor asks for the same before it gives up, while there are
	// faults.
	transactorTries = 30
	transactorPause = 10 * time.Millisecond
)

func (w *workload) newTransactor(a *harness.Actor) harness.Role {
	a.ShortTimeouts = true
	m := &txnProducer{Actor: a, shared: w, producer: kafka.NoProducerID,
		place: int32(len(w.transactors))}
	m.id = fmt.Sprintf("transactor-%d", len(w.transactors)/2) // two share one
	w.transactors = append(w.transactors, m)
	return m
}

func (m *txnProducer) Step(t *task.Task, op *chance.Stream) {
	if m.shared.transactedID == (kafka.TopicID{}) &&
		!m.makeTopic(t, transacted, &m.shared.transactedID) {
		return
	}
	// An old client that becomes a new one has the next epoch first: what it writes could be taken
	// for a part of the last transaction until that has its end markers (KAFKA-18227).
	old := op.OneIn(3)
	if (m.producer == kafka.NoProducerID || m.old && !old || m.hasty) && !m.begin(t, op) {
		return
	}
	m.old, m.hasty = old, false
	m.transact(t, op, old)
}

// Finish ends what is open, in a healed world.
func (m *txnProducer) Finish(*task.Task) { m.leave() }

func (m *txnProducer) leave() {
	if m.conn != nil {
		m.conn.Close()
		m.conn = nil
	}
}

// makeTopic creates one of the workload's topics unless it exists, and stores its ID in id.
func (m *txnProducer) makeTopic(t *task.Task, name string, id *kafka.TopicID) bool {
	policy := config.CleanupDelete
	// where each record has its own key
	if name == transacted && len(m.Run.Shape.CleanerSettings) > 0 {
		policy = config.CleanupCompact
	}
	return clients.EnsureTopic(m.Actor, t, name, transactedPartitions, policy, id)
}

// begin gets the transactional id, and with it a producer id and epoch. A transaction that somebody
// has left open is aborted by that.
func (m *txnProducer) begin(t *task.Task, op *chance.Stream) bool {
	q := kmsg.NewPtrInitProducerIDRequest()
	q.SetVersion(rpc.DrawVersion(op, 0, 5))
	m.timeout = 200*time.Millisecond + time.Duration(op.Below(3000))*time.Millisecond
	q.TransactionalID, q.TransactionTimeoutMillis = &m.id, int32(m.timeout.Milliseconds())
	if m.producer != kafka.NoProducerID && q.Version >= 3 {
		q.ProducerID, q.ProducerEpoch = int64(m.producer), int16(m.epoch)
	}
	replaced := q.ProducerID >= 0 && m.isReplaced()
	answer, ok := m.coordinate(t, op, q).(*kmsg.InitProducerIDResponse)
	if !ok || answer.ErrorCode != 0 {
		m.producer = kafka.NoProducerID
		return false
	}
	if replaced {
		m.Fail("InitProducerId accepted fenced epoch %d of %s",
			m.epoch, m.id)
	}
	m.producer = kafka.ProducerID(answer.ProducerID)
	m.epoch = kafka.ProducerEpoch(answer.ProducerEpoch)
	m.sequences, m.marked = [transactedPartitions]kafka.Sequence{}, [transactedPartitions]bool{}
	return true
}

// isReplaced reports whether another transactor has got the transactional id since, and knows it.
func (m *txnProducer) isReplaced() bool {
	return slices.ContainsFunc(m.shared.transactors, func(other *txnProducer) bool {
		return other.id == m.id && other.producer == m.producer && other.epoch > m.epoch
	})
}

// attempt notes that a transaction begins. Nobody has asked for its commit yet.
func (m *txnProducer) attempt(name string) *attempt {
	m.began = m.Run.World.Now()
	begun := m.Run.Recorder.Stamp()
	one := &attempt{Transaction: transactions.Transaction{Name: name, Begun: check.Event(begun),
		Operation: m.Run.Recorder.Operation(m.Process, begun),
		Producer:  transactions.Producer{TransactionalID: m.id, ID: m.producer, Epoch: m.epoch}}}
	one.Call, one.Outcome = check.Never, check.Failed
	m.shared.attempts = append(m.shared.attempts, one)
	return one
}

// transact has one transaction.
func (m *txnProducer) transact(t *task.Task, op *chance.Stream, old bool) {
	m.count++
	one := m.attempt(fmt.Sprintf("%s/%d", m.Name, m.count))
	for range 1 + op.Below(4) {
		if !m.write(t, op, one, int32(op.Below(transactedPartitions)), old) {
			m.producer = kafka.NoProducerID
			return
		}
	}
	if m.late != nil && op.OneIn(8) {
		m.coordinate(t, op, m.late)
	}
	marker := op.Fork("late marker")
	if partition := int32(marker.Below(transactedPartitions)); !old && m.marked[partition] &&
		one.counts[partition] > 0 && marker.OneIn(4) {
		m.tellLate(t, &marker, partition)
	}
	if op.OneIn(2) && !m.commitOffset(t, op, one, old) {
		m.producer = kafka.NoProducerID
		return
	}
	if op.OneIn(2) {
		m.look(t, op)
	}
	if op.OneIn(12) {
		m.abortHastily(t, op, one, old)
		return
	}
	if op.OneIn(10) {
		t.Sleep(m.timeout * 3 / 2)
	}
	if op.OneIn(20) { // it is gone, and leaves the transaction as it is
		m.producer = kafka.NoProducerID
		return
	}
	if m.conn != nil && op.OneIn(12) { // it is gone before it hears what has become of its last wish
		one.Call, one.Outcome = check.Event(m.Run.Recorder.Stamp()), check.Unknown
		m.conn.Send(m.endRequest(op, true, old), true)
		m.producer = kafka.NoProducerID
		return
	}
	m.end(t, op, one, !op.OneIn(3), old)
	if !old && m.producer != kafka.NoProducerID && op.OneIn(8) {
		// A new client may abort what has not begun: that is decided while the last end is written.
		t.Sleep(op.Tail(time.Millisecond))
		m.end(t, op, m.attempt(one.Name+" and nothing"), false, old)
	}
}

// write sends one batch until it has an outcome. It reports false if the transaction cannot go on.
func (m *txnProducer) write(t *task.Task, op *chance.Stream, one *attempt, partition int32,
	old bool) bool {
	if old && !m.add(t, op, partition) {
		return false
	}
	b, records := m.batchFor(op, one, partition)
	code := m.send(t, op, transacted, m.shared.transactedPartition(partition), b, old)
	m.sequences[partition] = m.sequences[partition].Plus(records)
	return code == kafka.None
}

// batchFor makes the next batch for a partition, and says how many records it has.
func (m *txnProducer) batchFor(op *chance.Stream, one *attempt,
	partition int32) (batch.Batch, int32) {
	b := batch.NewBuilder().Producer(m.producer, m.epoch, m.sequences[partition]).Transactional()
	records := int32(1 + op.Below(3))
	for range records {
		value := fmt.Sprintf("%s/%d/%d", one.Name, partition, one.counts[partition])
		one.counts[partition]++
		one.Records = append(one.Records, transactions.Record{
			Partition: m.shared.transactedPartition(partition), Hash: check.HashOf([]byte(value))})
		b.Append(m.World.Clock.Wall(), []byte(value), []byte(value))
	}
	return b.Build(), records
}

// abortHastily sends another batch, and aborts the transaction while that is on its way.
func (m *txnProducer) abortHastily(t *task.Task, op *chance.Stream, one *attempt, old bool) {
	partition := int32(op.Below(transactedPartitions))
	if old && !m.add(t, op, partition) {
		m.producer = kafka.NoProducerID
		return
	}
	b, _ := m.batchFor(op, one, partition)
	to := m.shared.transactedPartition(partition)
	if conn := m.Client.Leader(t, to); conn != nil {
		conn.Send(m.produceRequest(op, transacted, to, b, old), true)
	}
	m.hasty = true
	m.end(t, op, one, false, old)
}

// end ends the transaction, and notes what is known of it then.
func (m *txnProducer) end(t *task.Task, op *chance.Stream, one *attempt, commit, old bool) {
	q := m.endRequest(op, commit, old)
	if commit {
		one.Call = check.Event(m.Run.Recorder.Stamp())
	}
	var answer *kmsg.EndTxnResponse
	again := false
	code := m.until(t, func() kafka.ErrorCode {
		code := kafka.ErrNetworkException
		var ok bool
		if answer, ok = m.coordinate(t, op, q).(*kmsg.EndTxnResponse); ok {
			code = kafka.ErrorCode(answer.ErrorCode)
		}
		if rpc.IsRetriableInTxn(code) {
			if again = true; commit {
				one.Outcome = check.Unknown // it may have had its effect
			}
		}
		return code
	})
	if code == kafka.None && commit {
		one.Outcome = check.OK
		if one.stable {
			m.Fail("%s received a stable offset while %s had a pending offset commit", m.Name, one.Name)
		}
	}
	if code != kafka.None || old && again {
		// A request of before may still be under way. Old clients' could end the next transaction.
		m.producer = kafka.NoProducerID
		return
	}
	m.ended(one, old)
	if m.late = nil; !old {
		m.late = q
		m.producer = kafka.ProducerID(answer.ProducerID)
		m.epoch = kafka.ProducerEpoch(answer.ProducerEpoch)
		m.sequences = [transactedPartitions]kafka.Sequence{}
	}
}
