package calls

import (
	"cmp"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/gateway"
)

// Transaction is the state of one transactional ID. Each method makes one attempt.
type Transaction struct {
	ID         string
	ProducerID int64
	Epoch      int16
	Open       bool // a transaction has begun, and its end has not been requested

	version2 bool // KIP-890: partitions are added implicitly, and each EndTxn bumps the epoch
}

// Initialize obtains the producer ID and epoch, which fences earlier producers. With an empty ID,
// they are those of a producer that is only idempotent.
func (x *Transaction) Initialize(t Transport, timeout time.Duration) error {
	request := kmsg.NewPtrInitProducerIDRequest()
	request.TransactionalID = Nullable(x.ID)
	request.TransactionTimeoutMillis = int32(timeout.Milliseconds())
	response, err := send[*kmsg.InitProducerIDResponse](t, request)
	if err != nil {
		return err
	}
	x.ProducerID, x.Epoch = response.ProducerID, response.ProducerEpoch
	return gateway.CodeError(response.ErrorCode)
}

func (x *Transaction) addOffsets(
	t Transport, generation gateway.Generation, offsets []gateway.Offset,
) error {
	if len(offsets) == 0 {
		return nil
	}
	if !x.version2 {
		if err := x.addGroup(t, generation.Group); err != nil {
			return err
		}
	}
	return generation.Commit(
		func(g gateway.Generation) error { return x.sendOffsets(t, g, offsets) })
}

func (x *Transaction) sendOffsets(
	t Transport, generation gateway.Generation, offsets []gateway.Offset,
) error {
	request := &kmsg.TxnOffsetCommitRequest{
		TransactionalID: x.ID, ProducerID: x.ProducerID, ProducerEpoch: x.Epoch,
		Group: generation.Group, Generation: generation.ID,
		MemberID: generation.MemberID, InstanceID: Nullable(generation.InstanceID),
	}
	for name, offsets := range offsetsByTopic(offsets) {
		topic := kmsg.TxnOffsetCommitRequestTopic{Topic: name}
		for _, o := range offsets {
			topic.Partitions = append(topic.Partitions, kmsg.TxnOffsetCommitRequestTopicPartition{
				Partition: o.Partition, Offset: o.Offset, LeaderEpoch: -1, Metadata: &o.Metadata})
		}
		request.Topics = append(request.Topics, topic)
	}
	response, err := send[*kmsg.TxnOffsetCommitResponse](t, request)
	if err != nil {
		return err
	}
	for _, topic := range response.Topics {
		for _, p := range topic.Partitions {
			err = cmp.Or(err, partitionCode(topic.Topic, p.Partition, p.ErrorCode))
		}
	}
	return err
}

func (x *Transaction) addGroup(t Transport, group string) error {
	response, err := send[*kmsg.AddOffsetsToTxnResponse](t, &kmsg.AddOffsetsToTxnRequest{
		TransactionalID: x.ID, ProducerID: x.ProducerID, ProducerEpoch: x.Epoch, Group: group,
	})
	if err != nil {
		return err
	}
	return gateway.CodeError(response.ErrorCode)
}

func (x *Transaction) end(t Transport, commit bool) error {
	response, err := send[*kmsg.EndTxnResponse](t, &kmsg.EndTxnRequest{
		TransactionalID: x.ID, ProducerID: x.ProducerID, ProducerEpoch: x.Epoch, Commit: commit,
	})
	if err != nil {
		return err
	}
	if response.ErrorCode == 0 && response.Version >= 5 && response.ProducerID >= 0 {
		x.ProducerID, x.Epoch = response.ProducerID, response.ProducerEpoch
	}
	return gateway.CodeError(response.ErrorCode)
}
