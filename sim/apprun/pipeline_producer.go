package apprun

import (
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/sim/apprun/bridge"
	"odradek/sim/client"
)

// transactionTimeout is the default transaction.max.timeout.ms, so that no fault aborts the input.
const transactionTimeout = 15 * time.Minute

// producer writes the input of one partition, with acks=all and idempotence. Its transactions
// follow KIP-890, so a delayed request cannot join or end a later one. Each method makes one
// attempt.
type producer struct {
	// transactionalID is nil for a producer without transactions.
	transactionalID *string
	next            batchID
	coordinator     *client.Conn // may be nil
}

func (p *producer) init(cl bridge.Client) error {
	defer p.disconnect()
	request := &kmsg.InitProducerIDRequest{Version: 4, ProducerID: -1, ProducerEpoch: -1,
		TransactionalID:          p.transactionalID,
		TransactionTimeoutMillis: int32(transactionTimeout.Milliseconds())}
	for {
		response, err := bridge.Send[*kmsg.InitProducerIDResponse](cl, p.connect(cl), request)
		if err != nil {
			return err
		}
		if response.ErrorCode == kerr.InvalidTransactionTimeout.Code &&
			request.TransactionTimeoutMillis > 1 {
			request.TransactionTimeoutMillis /= 2 // the cluster has a lower limit
			continue
		}
		p.begin(response.ProducerID, response.ProducerEpoch)
		return errorFor(response.ErrorCode)
	}
}

// errorFor returns the error of a code. Nothing else uses the transactional ID, so a conflict is
// with the previous transaction, or with the stale state of an isolated coordinator. Both pass.
func errorFor(code int16) error {
	switch kafka.ErrorCode(code) {
	case kafka.ErrConcurrentTransactions, kafka.ErrInvalidTxnState, kafka.ErrProducerFenced,
		kafka.ErrInvalidProducerEpoch:
		return bridge.ErrUnavailable
	}
	return kerr.ErrorForCode(code)
}

func (p *producer) begin(id int64, epoch int16) {
	p.next = batchID{producer: kafka.ProducerID(id), epoch: kafka.ProducerEpoch(epoch)}
}

// connect returns a connection to the transaction coordinator, or nil. Without transactions, any
// broker will do.
func (p *producer) connect(cl bridge.Client) *client.Conn {
	if p.transactionalID == nil {
		return cl.Any(cl.Task)
	}
	if p.coordinator == nil {
		p.coordinator = cl.TransactionCoordinator(cl.Task, *p.transactionalID, 4)
	}
	return p.coordinator
}

func (p *producer) disconnect() {
	if p.coordinator != nil {
		p.coordinator.Close()
		p.coordinator = nil
	}
}

func (p *producer) newBatch() *batch.Builder {
	b := batch.NewBuilder().Producer(p.next.producer, p.next.epoch, p.next.sequence)
	if p.transactionalID != nil {
		b.Transactional()
	}
	return b
}

func (p *producer) produce(cl bridge.Client, c *bridge.Cluster, to topicPartition, b batch.Batch) (
	offset int64, err error) {
	leader, _, err := c.LogEnd(to.topic, to.number)
	if err != nil {
		return 0, err
	}
	request := &kmsg.ProduceRequest{Version: 12, Acks: -1, TimeoutMillis: 1000,
		TransactionID: p.transactionalID,
		Topics: []kmsg.ProduceRequestTopic{{Topic: to.topic,
			Partitions: []kmsg.ProduceRequestTopicPartition{{Partition: to.number, Records: b}}}}}
	response, err := bridge.Send[*kmsg.ProduceResponse](cl, cl.Broker(cl.Task, leader), request)
	if err != nil {
		return 0, err
	}
	result := response.Topics[0].Partitions[0]
	switch result.ErrorCode {
	case kerr.OutOfOrderSequenceNumber.Code:
		return 0, errInputLost
	case 0:
		p.next.sequence = b.LastSequence() + 1
	}
	return result.BaseOffset, errorFor(result.ErrorCode)
}

// endTransaction does nothing for a producer without transactions.
func (p *producer) endTransaction(cl bridge.Client, commit bool) error {
	if p.transactionalID == nil {
		return nil
	}
	request := &kmsg.EndTxnRequest{Version: 5, TransactionalID: *p.transactionalID,
		ProducerID: int64(p.next.producer), ProducerEpoch: int16(p.next.epoch), Commit: commit}
	response, err := bridge.Send[*kmsg.EndTxnResponse](cl, p.connect(cl), request)
	if err == nil {
		err = errorFor(response.ErrorCode)
	}
	if err != nil {
		p.disconnect()
		return err
	}
	p.begin(response.ProducerID, response.ProducerEpoch)
	return nil
}
