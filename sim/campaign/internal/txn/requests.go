package txn

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/sim/campaign/internal/rpc"
	"odradek/sim/chance"
	"odradek/sim/client"
	"odradek/sim/fault"
)

// send retries a transactional batch until it has a definite outcome.
func (m *txnProducer) send(t *task.Task, op *chance.Stream, topic string, to kafka.TopicPartition,
	b batch.Batch, old bool) kafka.ErrorCode {
	q := m.produceRequest(op, topic, to, b, old)
	code := m.retry(t, func() kafka.ErrorCode {
		_, response := m.CallLeader(t, to, q)
		reply, ok := response.(*kmsg.ProduceResponse)
		if !ok || len(reply.Topics) != 1 || len(reply.Topics[0].Partitions) != 1 {
			return kafka.ErrNetworkException
		}
		return kafka.ErrorCode(reply.Topics[0].Partitions[0].ErrorCode)
	})
	if code == kafka.ErrInvalidTxnState && m.isOpen() {
		m.Fail("%s-%d rejected a batch of %s although its transaction is open", topic,
			to.Partition, m.id)
	}
	return code
}

// isOpen reports whether the transaction must still be open: its ID is not shared, and it has not
// timed out on any clock.
func (m *txnProducer) isOpen() bool {
	shared := slices.ContainsFunc(m.shared.transactors,
		func(other *txnProducer) bool { return other != m && other.id == m.id })
	jumped := m.Run.World.Plan().Tally(fault.NodeClockJump).Planned > 0
	return !shared && !jumped && m.Run.World.Now().Since(m.began) < m.timeout
}

func (m *txnProducer) produceRequest(op *chance.Stream, topic string, to kafka.TopicPartition,
	b batch.Batch, old bool) *kmsg.ProduceRequest {
	q := kmsg.NewPtrProduceRequest()
	q.SetVersion(rpc.DrawVersion(op, 3, 11))
	if !old {
		q.SetVersion(12)
	}
	q.TransactionID, q.Acks, q.TimeoutMillis = &m.id, -1, int32(client.Patience.Milliseconds())/2
	p := kmsg.NewProduceRequestTopicPartition()
	p.Partition, p.Records = int32(to.Partition), b
	q.Topics = []kmsg.ProduceRequestTopic{{Topic: topic,
		Partitions: []kmsg.ProduceRequestTopicPartition{p}}}
	return q
}

// add sends AddPartitionsToTxn, as old clients do.
func (m *txnProducer) add(t *task.Task, op *chance.Stream, partition int32) bool {
	q := kmsg.NewPtrAddPartitionsToTxnRequest()
	q.SetVersion(rpc.DrawVersion(op, 0, 3))
	q.TransactionalID, q.ProducerID, q.ProducerEpoch = m.id, int64(m.producer), int16(m.epoch)
	q.Topics = []kmsg.AddPartitionsToTxnRequestTopic{
		{Topic: transacted, Partitions: []int32{partition}},
	}
	return m.retry(t, func() kafka.ErrorCode {
		response, ok := m.coordinate(t, op, q).(*kmsg.AddPartitionsToTxnResponse)
		if !ok || len(response.Topics) != 1 || len(response.Topics[0].Partitions) != 1 {
			return kafka.ErrNetworkException
		}
		return kafka.ErrorCode(response.Topics[0].Partitions[0].ErrorCode)
	}) == kafka.None
}

func (m *txnProducer) endRequest(op *chance.Stream, commit, old bool) *kmsg.EndTxnRequest {
	q := kmsg.NewPtrEndTxnRequest()
	q.SetVersion(5)
	if old {
		q.SetVersion(rpc.DrawVersion(op, 0, 4))
	}
	q.TransactionalID, q.ProducerID, q.ProducerEpoch = m.id, int64(m.producer), int16(m.epoch)
	q.Commit = commit
	return q
}

// retry retries a request until it has a definite outcome or runs out of attempts.
func (m *txnProducer) retry(t *task.Task, ask func() kafka.ErrorCode) (code kafka.ErrorCode) {
	for tries := 0; tries < transactorTries || m.Run.Healed && tries < 10*transactorTries; tries++ {
		if code = ask(); !rpc.IsRetriableInTxn(code) {
			break
		}
		t.Sleep(transactorPause)
	}
	if code != kafka.None && !rpc.IsRetriableInTxn(code) && !m.isFenced(code) {
		m.Fail("a transactional request of %s returned %v", m.id, code)
	}
	return code
}

// isFenced reports whether an error means that the producer or group member is fenced, or the
// transaction has ended.
func (m *txnProducer) isFenced(code kafka.ErrorCode) bool {
	switch code {
	case kafka.ErrUnknownMemberID, kafka.ErrIllegalGeneration:
		return m.member != ""
	case kafka.ErrInvalidProducerEpoch, kafka.ErrProducerFenced, kafka.ErrInvalidTxnState,
		kafka.ErrInvalidProducerIDMapping, kafka.ErrTransactionAbortable:
		return true
	}
	return false
}

// coordinate sends a request to the transaction coordinator. It returns nil if the outcome is
// unknown.
func (m *txnProducer) coordinate(t *task.Task, op *chance.Stream, q kmsg.Request) kmsg.Response {
	if m.conn == nil || m.conn.Err() != nil {
		if m.conn = m.Client.TransactionCoordinator(t, m.id, rpc.DrawVersion(op, 1, 6)); m.conn == nil {
			return nil
		}
	}
	_, response := m.conn.Call(t, q)
	if response == nil || rpc.HasCode(response, rpc.IsNoCoordinator) {
		m.leave()
	}
	return response
}
