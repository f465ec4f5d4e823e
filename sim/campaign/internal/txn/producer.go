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

// txnProducer is a transactional producer. Each transaction writes to some partitions, often
// commits a group offset, and commits or aborts. It randomly acts as an old client or a new one
// (KIP-890). Some producers share a transactional ID and fence each other; some let transactions
// time out. verify.go checks the outcome.
type txnProducer struct {
	*harness.Actor
	shared *workload
	// id is the transactional ID, place the partition whose offset only this one commits.
	id    string
	place int32
	// member is the member ID for offset commits, or "".
	member string
	conn   *client.Conn
	// producer and epoch are NoProducerID before the first, and after an error.
	producer kafka.ProducerID
	epoch    kafka.ProducerEpoch
	// old is set if the last transaction used the old protocol.
	old     bool
	timeout time.Duration
	// began is a lower bound for the current transaction's start time.
	began     kafka.Instant
	sequences [transactedPartitions]kafka.Sequence
	count     int
	// abortedEarly is set if the last transaction was aborted with a batch in flight. The epoch must
	// be bumped before the next.
	abortedEarly bool
	// seenTo is the position of its read_committed fetches during the workload.
	seenTo [transactedPartitions]int64
	// unsure is set if a non-transactional commit may still take effect.
	unsure bool
	// late is the last EndTxn, for redelivery. It is nil for an old client, whose duplicate would end
	// the next transaction.
	late *kmsg.EndTxnRequest
	// marked lists the partitions that have the last transaction's marker before they accept the next
	// one's records; see ended.
	marked [transactedPartitions]bool
}

// attempt is one transaction and its known outcome.
type attempt struct {
	transactions.Transaction
	// counts are how many records it has sent to each partition.
	counts [transactedPartitions]int
	// stable is set if the group's offset was reported as stable after this transaction sent another,
	// so it must have ended by then.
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
		place: int32(len(w.transactors))}
	m.id = fmt.Sprintf("transactor-%d", len(w.transactors)/2) // two share one
	w.transactors = append(w.transactors, m)
	return m
}

func (m *txnProducer) Step(t *task.Task, op *chance.Stream) {
	if m.shared.transactedID == (kafka.TopicID{}) &&
		!m.ensureTopic(t, transacted, &m.shared.transactedID) {
		return
	}
	// A client that switches to the new protocol bumps its epoch first. Otherwise its writes could
	// join the previous transaction until the markers are written (KAFKA-18227).
	old := op.OneIn(3)
	if (m.producer == kafka.NoProducerID || m.old && !old || m.abortedEarly) && !m.begin(t, op) {
		return
	}
	m.old, m.abortedEarly = old, false
	m.transact(t, op, old)
}

// Finish ends any open transaction after healing.
func (m *txnProducer) Finish(*task.Task) { m.leave() }

func (m *txnProducer) leave() {
	if m.conn != nil {
		m.conn.Close()
		m.conn = nil
	}
}

// ensureTopic creates one of the workload's topics unless it exists, and stores its ID in id.
func (m *txnProducer) ensureTopic(t *task.Task, name string, id *kafka.TopicID) bool {
	policy := config.CleanupDelete
	// where each record has its own key
	if name == transacted && len(m.Run.Shape.CleanerSettings) > 0 {
		policy = config.CleanupCompact
	}
	return clients.EnsureTopic(m.Actor, t, name, transactedPartitions, policy, id)
}

// begin sends InitProducerId, which also aborts any open transaction of the transactional ID.
func (m *txnProducer) begin(t *task.Task, op *chance.Stream) bool {
	q := kmsg.NewPtrInitProducerIDRequest()
	q.SetVersion(rpc.DrawVersion(op, 0, 5))
	m.timeout = 200*time.Millisecond + time.Duration(op.Below(3000))*time.Millisecond
	q.TransactionalID, q.TransactionTimeoutMillis = &m.id, int32(m.timeout.Milliseconds())
	if m.producer != kafka.NoProducerID && q.Version >= 3 {
		q.ProducerID, q.ProducerEpoch = int64(m.producer), int16(m.epoch)
	}
	replaced := q.ProducerID >= 0 && m.isReplaced()
	response, ok := m.coordinate(t, op, q).(*kmsg.InitProducerIDResponse)
	if !ok || response.ErrorCode != 0 {
		m.producer = kafka.NoProducerID
		return false
	}
	if replaced {
		m.Fail("InitProducerId accepted fenced epoch %d of %s",
			m.epoch, m.id)
	}
	m.producer = kafka.ProducerID(response.ProducerID)
	m.epoch = kafka.ProducerEpoch(response.ProducerEpoch)
	m.sequences, m.marked = [transactedPartitions]kafka.Sequence{}, [transactedPartitions]bool{}
	return true
}

// isReplaced reports whether another producer is known to have taken over the transactional ID.
func (m *txnProducer) isReplaced() bool {
	return slices.ContainsFunc(m.shared.transactors, func(other *txnProducer) bool {
		return other.id == m.id && other.producer == m.producer && other.epoch > m.epoch
	})
}

// attempt records the start of a transaction.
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

// transact runs one transaction.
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
		m.sendStaleMarker(t, &marker, partition)
	}
	if op.OneIn(2) && !m.commitOffset(t, op, one, old) {
		m.producer = kafka.NoProducerID
		return
	}
	if op.OneIn(2) {
		m.sampleCommitted(t, op)
	}
	if op.OneIn(12) {
		m.abortInFlight(t, op, one, old)
		return
	}
	if op.OneIn(10) {
		t.Sleep(m.timeout * 3 / 2)
	}
	if op.OneIn(20) { // the client crashes with the transaction open
		m.producer = kafka.NoProducerID
		return
	}
	if m.conn != nil && op.OneIn(12) { // the client crashes before the response arrives
		one.Call, one.Outcome = check.Event(m.Run.Recorder.Stamp()), check.Unknown
		m.conn.Send(m.endRequest(op, true, old), true)
		m.producer = kafka.NoProducerID
		return
	}
	m.end(t, op, one, !op.OneIn(3), old)
	if !old && m.producer != kafka.NoProducerID && op.OneIn(8) {
		// A new client may abort an empty transaction while the previous markers are being written.
		t.Sleep(op.Tail(time.Millisecond))
		m.end(t, op, m.attempt(one.Name+" and nothing"), false, old)
	}
}

// write retries a batch until it has an outcome. It reports false if the transaction cannot
// continue.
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

// batchFor returns a partition's next batch and its record count.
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

// abortInFlight aborts the transaction with a batch in flight.
func (m *txnProducer) abortInFlight(t *task.Task, op *chance.Stream, one *attempt, old bool) {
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
	m.abortedEarly = true
	m.end(t, op, one, false, old)
}

// end commits or aborts the transaction and records the outcome.
func (m *txnProducer) end(t *task.Task, op *chance.Stream, one *attempt, commit, old bool) {
	q := m.endRequest(op, commit, old)
	if commit {
		one.Call = check.Event(m.Run.Recorder.Stamp())
	}
	var response *kmsg.EndTxnResponse
	again := false
	code := m.retry(t, func() kafka.ErrorCode {
		code := kafka.ErrNetworkException
		var ok bool
		if response, ok = m.coordinate(t, op, q).(*kmsg.EndTxnResponse); ok {
			code = kafka.ErrorCode(response.ErrorCode)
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
		// An earlier request may still be in flight. An old client's could end the next transaction.
		m.producer = kafka.NoProducerID
		return
	}
	m.ended(one, old)
	if m.late = nil; !old {
		m.late = q
		m.producer = kafka.ProducerID(response.ProducerID)
		m.epoch = kafka.ProducerEpoch(response.ProducerEpoch)
		m.sequences = [transactedPartitions]kafka.Sequence{}
	}
}
