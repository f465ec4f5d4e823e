package txn

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/jepsen/check"
	"odradek/jepsen/check/transactions"
	"odradek/sim/campaign/internal/rpc"
	"odradek/sim/chance"
)

// commitOffset commits the transaction's number as the group's offset.
func (m *txnProducer) commitOffset(t *task.Task, op *chance.Stream, one *attempt, old bool) bool {
	if old {
		q := kmsg.NewPtrAddOffsetsToTxnRequest()
		q.SetVersion(rpc.DrawVersion(op, 0, 4))
		q.TransactionalID, q.ProducerID, q.ProducerEpoch = m.id, int64(m.producer), int16(m.epoch)
		q.Group = transactedGroup
		if m.retry(t, func() kafka.ErrorCode {
			response, ok := m.coordinate(t, op, q).(*kmsg.AddOffsetsToTxnResponse)
			if !ok {
				return kafka.ErrNetworkException
			}
			return kafka.ErrorCode(response.ErrorCode)
		}) != kafka.None {
			return false
		}
	}
	q := kmsg.NewPtrTxnOffsetCommitRequest()
	q.SetVersion(5)
	if old {
		q.SetVersion(rpc.DrawVersion(op, 0, 4))
	}
	q.Group = transactedGroup
	one.commits(transactedGroup, m.shared.transactedPartition(m.place), int64(m.count))
	if m.commit(t, op, q, m.place, int64(m.count)) != kafka.None {
		return false
	}
	// In a cluster, a deposed coordinator may still respond.
	if m.Run.Shape.Nodes == 1 && op.OneIn(4) {
		if conn := m.Client.Coordinator(t, transactedGroup, rpc.DrawVersion(op, 0, 6)); conn != nil {
			_, one.stable = stableOffset(t, conn, transactedGroup, m.place)
			conn.Close()
		}
	}
	if q.Version >= 3 && op.OneIn(8) {
		m.commitAsZombie(t, op, q)
	}
	if m.Run.Healed && op.OneIn(4) {
		m.commitOutsideTxn(t, op)
	}
	return true
}

// commits records a transaction's offset commit.
func (a *attempt) commits(group string, partition kafka.TopicPartition, offset int64) {
	a.Offsets = []transactions.Offset{{Group: group, Partition: partition,
		Offset: kafka.Offset(offset)}}
}

// commitAsZombie commits as an unknown member, like a client that missed a rebalance (KIP-447).
func (m *txnProducer) commitAsZombie(t *task.Task, op *chance.Stream,
	q *kmsg.TxnOffsetCommitRequest) {
	if q.MemberID, q.Generation = "gone", 1; m.count%2 == 0 {
		q.Group = derivedGroup // which may have members
	}
	response, ok := m.callGroup(t, op, q.Group, q).(*kmsg.TxnOffsetCommitResponse)
	if ok && len(response.Topics) == 1 && response.Topics[0].Partitions[0].ErrorCode == 0 {
		m.Fail("%s accepted transactional offsets from an unknown member", q.Group)
	}
}

// commitOutsideTxn commits an offset outside the transaction while that has one pending. The later
// commit wins, whatever the transaction's outcome.
func (m *txnProducer) commitOutsideTxn(t *task.Task, op *chance.Stream) {
	q := kmsg.NewPtrOffsetCommitRequest()
	q.SetVersion(7)
	q.Group = transactedGroup
	p := kmsg.NewOffsetCommitRequestTopicPartition()
	p.Partition, p.Offset = m.place, plainOffsets+int64(m.count)
	q.Topics = []kmsg.OffsetCommitRequestTopic{{Topic: transacted,
		Partitions: []kmsg.OffsetCommitRequestTopicPartition{p}}}
	response, ok := m.callGroup(t, op, q.Group, q).(*kmsg.OffsetCommitResponse)
	if !ok || len(response.Topics) != 1 || response.Topics[0].Partitions[0].ErrorCode != 0 {
		m.unsure = true
		return
	}
	plain := m.attempt(fmt.Sprintf("what %s commits outside of transactions", m.Name))
	plain.Outcome, plain.Producer = check.OK, transactions.Producer{} // no epoch matters for it
	plain.commits(q.Group, m.shared.transactedPartition(m.place), p.Offset)
}

// plainOffsets is the first offset used for non-transactional commits.
const plainOffsets = 1 << 40

// commit retries an offset commit until it has a definite outcome.
func (m *txnProducer) commit(t *task.Task, op *chance.Stream, q *kmsg.TxnOffsetCommitRequest,
	partition int32, offset int64) kafka.ErrorCode {
	q.TransactionalID, q.ProducerID, q.ProducerEpoch = m.id, int64(m.producer), int16(m.epoch)
	p := kmsg.NewTxnOffsetCommitRequestTopicPartition()
	p.Partition, p.Offset = partition, offset
	q.Topics = []kmsg.TxnOffsetCommitRequestTopic{{Topic: transacted,
		Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{p}}}
	return m.retry(t, func() kafka.ErrorCode {
		conn := m.Client.Coordinator(t, q.Group, rpc.DrawVersion(op, 0, 6))
		if conn == nil {
			return kafka.ErrNetworkException
		}
		defer conn.Close()
		_, response := conn.Call(t, q)
		reply, ok := response.(*kmsg.TxnOffsetCommitResponse)
		if !ok || len(reply.Topics) != 1 || len(reply.Topics[0].Partitions) != 1 {
			return kafka.ErrNetworkException
		}
		return kafka.ErrorCode(reply.Topics[0].Partitions[0].ErrorCode)
	})
}

// callGroup sends one request to a group's coordinator.
func (m *txnProducer) callGroup(t *task.Task, op *chance.Stream, group string,
	q kmsg.Request) kmsg.Response {
	conn := m.Client.Coordinator(t, group, rpc.DrawVersion(op, 0, 6))
	if conn == nil {
		return nil
	}
	defer conn.Close()
	_, response := conn.Call(t, q)
	return response
}
