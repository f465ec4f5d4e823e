package clients

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/chance"
	"odradek/sim/client"
)

// send retries a transactional batch until it has a definite outcome.
func (p *txnProducer) send(t *task.Task, op *chance.Stream, topic string, to kafka.TopicPartition,
	b batch.Batch, old bool) kafka.ErrorCode {
	q := p.produceRequest(op, topic, to, b, old)
	code := p.retry(t, func() kafka.ErrorCode {
		reply, ok := harness.Request(t, p.Client.Leader(t, to), q)
		if !ok || len(reply.Topics) != 1 || len(reply.Topics[0].Partitions) != 1 {
			return kafka.ErrNetworkException
		}
		return kafka.ErrorCode(reply.Topics[0].Partitions[0].ErrorCode)
	})
	if code == kafka.ErrInvalidTxnState && p.isOpen() {
		p.Fail("%s-%d rejected a batch of %s although its transaction is open", topic,
			to.Partition, p.id)
	}
	return code
}

// isOpen reports whether the transaction is certainly still open: no other producer shares its
// transactional ID, and its timeout has not passed.
func (p *txnProducer) isOpen() bool {
	shared := slices.ContainsFunc(p.shared.transactors,
		func(other *txnProducer) bool { return other != p && other.id == p.id })
	return !shared && p.Run.World.Now().Since(p.began) < p.timeout
}

func (p *txnProducer) produceRequest(op *chance.Stream, topic string, to kafka.TopicPartition,
	b batch.Batch, old bool) *kmsg.ProduceRequest {
	q := kmsg.NewPtrProduceRequest()
	q.SetVersion(harness.DrawVersion(op, 3, 11))
	if !old {
		q.SetVersion(12)
	}
	q.TransactionID, q.Acks, q.TimeoutMillis = &p.id, -1, int32(client.RequestTimeout.Milliseconds())/2
	part := kmsg.NewProduceRequestTopicPartition()
	part.Partition, part.Records = int32(to.Partition), b
	q.Topics = []kmsg.ProduceRequestTopic{{Topic: topic,
		Partitions: []kmsg.ProduceRequestTopicPartition{part}}}
	return q
}

// add sends AddPartitionsToTxn, as old clients do.
func (p *txnProducer) add(t *task.Task, op *chance.Stream, partition int32) bool {
	q := kmsg.NewPtrAddPartitionsToTxnRequest()
	q.SetVersion(harness.DrawVersion(op, 0, 3))
	q.TransactionalID, q.ProducerID, q.ProducerEpoch = p.id, int64(p.producer), int16(p.epoch)
	q.Topics = []kmsg.AddPartitionsToTxnRequestTopic{
		{Topic: transacted, Partitions: []int32{partition}},
	}
	return p.retry(t, func() kafka.ErrorCode {
		response, ok := p.coordinate(t, op, q).(*kmsg.AddPartitionsToTxnResponse)
		if !ok || len(response.Topics) != 1 || len(response.Topics[0].Partitions) != 1 {
			return kafka.ErrNetworkException
		}
		return kafka.ErrorCode(response.Topics[0].Partitions[0].ErrorCode)
	}) == kafka.None
}

func (p *txnProducer) endRequest(op *chance.Stream, commit, old bool) *kmsg.EndTxnRequest {
	q := kmsg.NewPtrEndTxnRequest()
	q.SetVersion(5)
	if old {
		q.SetVersion(harness.DrawVersion(op, 0, 4))
	}
	q.TransactionalID, q.ProducerID, q.ProducerEpoch = p.id, int64(p.producer), int16(p.epoch)
	q.Commit = commit
	return q
}

// retry retries a request until it has a definite outcome or runs out of attempts.
func (p *txnProducer) retry(t *task.Task, send func() kafka.ErrorCode) (code kafka.ErrorCode) {
	for tries := 0; tries < transactorTries || p.Run.Healed && tries < 10*transactorTries; tries++ {
		if code = send(); !harness.IsRetriableInTxn(code) {
			break
		}
		t.Sleep(transactorPause)
	}
	// A marker brings an expired producer back without its sequence number, as in Kafka.
	if code == kafka.ErrOutOfOrderSequenceNumber && p.Run.ProducerMayExpireSince(p.initialized) {
		return code
	}
	if code != kafka.None && !harness.IsRetriableInTxn(code) && !p.isFenced(code) {
		p.Fail("a transactional request of %s returned %v", p.id, code)
	}
	return code
}

// isFenced reports whether an error means that the producer or group member is fenced, or the
// transaction has ended.
func (p *txnProducer) isFenced(code kafka.ErrorCode) bool {
	switch code {
	case kafka.ErrUnknownMemberID, kafka.ErrIllegalGeneration:
		return p.member != ""
	case kafka.ErrInvalidProducerEpoch, kafka.ErrProducerFenced, kafka.ErrInvalidTxnState,
		kafka.ErrInvalidProducerIDMapping, kafka.ErrTransactionAbortable:
		return true
	}
	return false
}

// coordinate sends a request to the transaction coordinator. It returns nil if the outcome is
// unknown.
func (p *txnProducer) coordinate(t *task.Task, op *chance.Stream, q kmsg.Request) kmsg.Response {
	if p.conn == nil || p.conn.Err() != nil {
		p.conn = p.Client.TransactionCoordinator(t, p.id, harness.DrawVersion(op, 1, 6))
		if p.conn == nil {
			return nil
		}
	}
	_, response := p.conn.Call(t, q)
	if response == nil || harness.HasCode(response, harness.IsNoCoordinator) {
		p.disconnect()
	}
	return response
}
