package franz

import (
	"cmp"
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/internal/base/wait"
	"odradek/internal/client/gateway"
	"odradek/internal/client/gateway/calls"
)

// transaction sends the requests of one transactional ID directly. kgo itself commits offsets in a
// transaction only for its own group consumer, which this package does not use.
type transaction struct {
	client   *kgo.Client
	id       string
	version2 bool // KIP-890: partitions are added implicitly, and each EndTxn bumps the epoch

	producerID int64
	epoch      int16
	open       bool
}

func (t *transaction) initialize(ctx context.Context, timeout time.Duration) error {
	request := kmsg.NewPtrInitProducerIDRequest()
	request.TransactionalID, request.TransactionTimeoutMillis = &t.id, int32(timeout.Milliseconds())
	response, err := request.RequestWith(ctx, t.client)
	if err != nil {
		return err
	}
	t.producerID, t.epoch = response.ProducerID, response.ProducerEpoch
	return gateway.CodeError(response.ErrorCode)
}

func (t *transaction) addOffsets(
	ctx context.Context, generation gateway.Generation, offsets []gateway.Offset,
) error {
	if len(offsets) == 0 {
		return nil
	}
	if !t.version2 {
		if err := t.addGroup(ctx, generation.Group); err != nil {
			return err
		}
	}
	return generation.Commit(
		func(g gateway.Generation) error { return t.sendOffsets(ctx, g, offsets) })
}

func (t *transaction) sendOffsets(
	ctx context.Context, generation gateway.Generation, offsets []gateway.Offset,
) error {
	request := &kmsg.TxnOffsetCommitRequest{
		TransactionalID: t.id, ProducerID: t.producerID, ProducerEpoch: t.epoch,
		Group: generation.Group, Generation: generation.ID,
		MemberID: generation.MemberID, InstanceID: calls.Nullable(generation.InstanceID),
	}
	for name, offsets := range offsetsByTopic(offsets) {
		topic := kmsg.TxnOffsetCommitRequestTopic{Topic: name}
		for _, o := range offsets {
			topic.Partitions = append(topic.Partitions, kmsg.TxnOffsetCommitRequestTopicPartition{
				Partition: o.Partition, Offset: o.Offset, LeaderEpoch: -1, Metadata: &o.Metadata})
		}
		request.Topics = append(request.Topics, topic)
	}
	response, err := request.RequestWith(ctx, t.client)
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

func (t *transaction) addGroup(ctx context.Context, group string) error {
	response, err := (&kmsg.AddOffsetsToTxnRequest{
		TransactionalID: t.id, ProducerID: t.producerID, ProducerEpoch: t.epoch, Group: group,
	}).RequestWith(ctx, t.client)
	if err != nil {
		return err
	}
	return gateway.CodeError(response.ErrorCode)
}

func (t *transaction) end(ctx context.Context, commit bool) error {
	response, err := (&kmsg.EndTxnRequest{
		TransactionalID: t.id, ProducerID: t.producerID, ProducerEpoch: t.epoch, Commit: commit,
	}).RequestWith(ctx, t.client)
	if err != nil {
		return err
	}
	if response.ErrorCode == 0 && response.Version >= 5 && response.ProducerID >= 0 {
		t.producerID, t.epoch = response.ProducerID, response.ProducerEpoch
	}
	return gateway.CodeError(response.ErrorCode)
}

// retry repeats an idempotent request while it fails with a transient error and ctx is active.
func (g *Gateway) retry(ctx context.Context, attempt func(context.Context) error) error {
	for failures := 1; ; failures++ {
		err := g.CheckDeleted(classify(attempt(ctx)))
		if !calls.Transient(err, failures) || !wait.Sleep(ctx, backoff(failures)) {
			return err
		}
	}
}

// partitionCode returns the error for a partition's error code, or nil for 0.
func partitionCode(topic string, partition int32, code int16) error {
	if code == 0 {
		return nil
	}
	return calls.PartitionError(at(topic, partition), gateway.CodeError(code))
}

func offsetsByTopic(offsets []gateway.Offset) map[string][]gateway.Offset {
	topics := map[string][]gateway.Offset{}
	for _, o := range offsets {
		topics[o.Topic] = append(topics[o.Topic], o)
	}
	return topics
}
