package clients

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/jepsen/check"
	"odradek/jepsen/check/transactions"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/chance"
)

// commitOffset commits a group offset within the transaction, using the transaction's number as the
// offset. old selects the protocol before KIP-890.
func (p *txnProducer) commitOffset(t *task.Task, op *chance.Stream, one *attempt, old bool) bool {
	if old {
		q := kmsg.NewPtrAddOffsetsToTxnRequest()
		q.SetVersion(harness.DrawVersion(op, 0, 4))
		q.TransactionalID, q.ProducerID, q.ProducerEpoch = p.id, int64(p.producer), int16(p.epoch)
		q.Group = transactedGroup
		if p.retry(t, func() kafka.ErrorCode {
			response, ok := p.coordinate(t, op, q).(*kmsg.AddOffsetsToTxnResponse)
			if !ok {
				return kafka.ErrNetworkException
			}
			return kafka.ErrorCode(response.ErrorCode)
		}) != kafka.None {
			return false
		}
	}
	q := kmsg.NewPtrTxnOffsetCommitRequest()
	version := op.Fork("offsets by topic ID")
	q.SetVersion(harness.DrawVersion(&version, 5, 6))
	if old {
		q.SetVersion(harness.DrawVersion(op, 0, 4))
	}
	q.Group = transactedGroup
	one.recordOffset(transactedGroup, p.shared.transactedPartition(p.offsetPartition), int64(p.count))
	if p.commit(t, op, q, p.offsetPartition, int64(p.count)) != kafka.None {
		return false
	}
	// Sometimes ask whether the offset is stable. It must not be while this transaction is open, so
	// txnProducer.end fails the run if the offset was reported stable and the transaction later
	// commits. Ask only on a single node: in a cluster, a deposed coordinator may still respond.
	if p.Run.Shape.Nodes == 1 && op.OneIn(4) {
		if conn := p.Client.Coordinator(t, transactedGroup, harness.DrawVersion(op, 0, 6)); conn != nil {
			_, one.stable = stableOffset(t, conn, transactedGroup, p.offsetPartition)
			conn.Close()
		}
	}
	if q.Version >= 3 && op.OneIn(8) {
		p.commitAsZombie(t, op, q)
	}
	if p.Run.Healed && op.OneIn(4) {
		p.commitOutsideTxn(t, op)
	}
	return true
}

// recordOffset records a transaction's offset commit.
func (a *attempt) recordOffset(group string, partition kafka.TopicPartition, offset int64) {
	a.Offsets = []transactions.Offset{{Group: group, Partition: partition,
		Offset: kafka.Offset(offset)}}
}

// commitAsZombie commits as an unknown member, like a client that missed a rebalance (KIP-447).
func (p *txnProducer) commitAsZombie(t *task.Task, op *chance.Stream,
	q *kmsg.TxnOffsetCommitRequest) {
	if q.MemberID, q.Generation = "gone", 1; p.count%2 == 0 {
		q.Group = derivedGroup // also try the transformers' group, which may have members
	}
	response, ok := p.callGroup(t, op, q.Group, q).(*kmsg.TxnOffsetCommitResponse)
	if ok && len(response.Topics) == 1 && response.Topics[0].Partitions[0].ErrorCode == 0 {
		p.Violation("P-MemberFenced", "Only a current member commits offsets in a transaction.",
			"%s accepted transactional offsets from an unknown member", q.Group)
	}
}

// commitOutsideTxn commits an offset outside the transaction while the transaction has a pending
// offset. The later commit wins, whatever the transaction's outcome.
func (p *txnProducer) commitOutsideTxn(t *task.Task, op *chance.Stream) {
	q := kmsg.NewPtrOffsetCommitRequest()
	q.SetVersion(7)
	q.Group = transactedGroup
	part := kmsg.NewOffsetCommitRequestTopicPartition()
	part.Partition, part.Offset = p.offsetPartition, plainOffsets+int64(p.count)
	q.Topics = []kmsg.OffsetCommitRequestTopic{{Topic: transacted,
		Partitions: []kmsg.OffsetCommitRequestTopicPartition{part}}}
	response, ok := p.callGroup(t, op, q.Group, q).(*kmsg.OffsetCommitResponse)
	if !ok || len(response.Topics) != 1 || response.Topics[0].Partitions[0].ErrorCode != 0 {
		p.unsure = true
		return
	}
	plain := p.attempt(fmt.Sprintf("what %s commits outside of transactions", p.Name))
	// A non-transactional commit has no producer ID or epoch.
	plain.Outcome, plain.Producer = check.OK, transactions.Producer{}
	plain.recordOffset(q.Group, p.shared.transactedPartition(p.offsetPartition), part.Offset)
}

// plainOffsets is the first offset used for non-transactional commits.
const plainOffsets = 1 << 40

// commit retries an offset commit until it has a definite outcome.
func (p *txnProducer) commit(t *task.Task, op *chance.Stream, q *kmsg.TxnOffsetCommitRequest,
	partition int32, offset int64) kafka.ErrorCode {
	q.TransactionalID, q.ProducerID, q.ProducerEpoch = p.id, int64(p.producer), int16(p.epoch)
	part := kmsg.NewTxnOffsetCommitRequestTopicPartition()
	part.Partition, part.Offset = partition, offset
	q.Topics = []kmsg.TxnOffsetCommitRequestTopic{{Topic: transacted, TopicID: p.shared.transactedID,
		Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{part}}}
	return p.retry(t, func() kafka.ErrorCode {
		reply, ok := p.callGroup(t, op, q.Group, q).(*kmsg.TxnOffsetCommitResponse)
		if !ok || len(reply.Topics) != 1 || len(reply.Topics[0].Partitions) != 1 {
			return kafka.ErrNetworkException
		}
		return kafka.ErrorCode(reply.Topics[0].Partitions[0].ErrorCode)
	})
}

// callGroup sends one request to a group's coordinator.
func (p *txnProducer) callGroup(t *task.Task, op *chance.Stream, group string,
	q kmsg.Request) kmsg.Response {
	conn := p.Client.Coordinator(t, group, harness.DrawVersion(op, 0, 6))
	if conn == nil {
		return nil
	}
	defer conn.Close()
	_, response := conn.Call(t, q)
	return response
}
