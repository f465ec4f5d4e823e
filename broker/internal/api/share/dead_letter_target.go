package share

import (
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/authorize"
	"odradek/broker/internal/dial"
	"odradek/controller"
	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/task"
)

const (
	// targetTimeout limits the creation of a topic and the acknowledgement of a batch.
	targetTimeout = 5 * time.Second
	// targetConnectionsMax limits a shard's connections to one broker. With several, a target
	// partition that cannot commit does not delay all others.
	targetConnectionsMax = 4
)

// deadLetterTarget is a partition of a dead-letter topic.
type deadLetterTarget struct {
	partition kafka.TopicPartition
	// bytesMax is the topic's max.message.bytes.
	bytesMax int
}

// resolve checks that a topic may receive dead letters, and creates it if that is enabled.
func (w *DeadLetterWriter) resolve(
	t *task.Task, name string, source kafka.Partition,
) (deadLetterTarget, error) {
	if problem := controller.ViewOf(w.Context).CheckDeadLetterName(name); problem != "" {
		return deadLetterTarget{}, fmt.Errorf("%w: %s", errTargetName, problem)
	}
	code := kafka.ErrUnknownTopicOrPartition
	if w.Image.Topic(name) == nil && w.Node.Share.DeadLetterAutoCreate {
		code = w.createTopic(t, name)
	}
	topic := w.Image.Topic(name)
	if topic == nil || topic.PartitionCount() == 0 {
		return deadLetterTarget{}, fmt.Errorf("%w: %w", errNoTarget, code)
	}
	settings := controller.ViewOf(w.Context).TopicConfig(name)
	if !settings.DeadLetterEnabled {
		return deadLetterTarget{}, errTargetNotEnabled
	}
	id := kafka.TopicPartition{Topic: topic.ID,
		Partition: source % kafka.Partition(topic.PartitionCount())}
	return deadLetterTarget{id, settings.MaxMessageBytes}, nil
}

// createTopic creates a dead-letter topic with the default partition count and replication factor.
// Its configs allow records without keys, tolerate clock differences between brokers, and never let
// a dead letter expire.
func (w *DeadLetterWriter) createTopic(t *task.Task, name string) kafka.ErrorCode {
	q := kmsg.NewPtrCreateTopicsRequest()
	q.Version, q.TimeoutMillis = 7, int32(targetTimeout.Milliseconds())
	q.Topics = []kmsg.CreateTopicsRequestTopic{{Topic: name, NumPartitions: -1, ReplicationFactor: -1,
		Configs: []kmsg.CreateTopicsRequestTopicConfig{
			{Name: config.DeadLetterEnable, Value: kmsg.StringPtr("true")},
			{Name: config.CleanupPolicy, Value: kmsg.StringPtr("delete")},
			{Name: config.MessageTimestampType, Value: kmsg.StringPtr("LogAppendTime")},
			{Name: config.RetentionMs, Value: kmsg.StringPtr("-1")},
			{Name: config.RetentionBytes, Value: kmsg.StringPtr("-1")},
		}}}
	response, ok := w.cluster.SendToController(t, authorize.Self(), q).(*kmsg.CreateTopicsResponse)
	if !ok || len(response.Topics) != 1 {
		return kafka.ErrNotController // the node is stopping
	}
	return kafka.ErrorCode(response.Topics[0].ErrorCode)
}

// send produces a batch to the local or remote leader with acks=all. A remote write is an ordinary
// Produce request, so the ACLs and quotas of the node's principal apply.
func (w *DeadLetterWriter) send(
	t *task.Task, to kafka.TopicPartition, b batch.Batch,
) kafka.ErrorCode {
	p := w.Image.Partition(to)
	switch {
	case p == nil || p.Leader == kafka.NoBroker:
		return kafka.ErrLeaderNotAvailable
	case p.Leader == w.Node.NodeID:
		return w.produce.AppendOwn(t, to, b, targetTimeout)
	}
	result := w.remote.Call(t, p.Leader, outgoing{to, b}, t.Now().Plus(targetTimeout))
	if result == nil {
		return kafka.ErrNetworkException
	}
	return kafka.ErrorCode(result.ErrorCode)
}

// outgoing is a batch for a partition that another broker leads.
type outgoing struct {
	partition kafka.TopicPartition
	batch     batch.Batch
}

type produceResult = kmsg.ProduceResponseTopicPartition

// produceProtocol describes how to combine outgoing batches into Produce requests, each for one
// topic. The request names the topic by ID, so that nothing is written to a re-created topic of the
// same name, which may not have dead letters enabled.
func produceProtocol() dial.Protocol[outgoing, kafka.TopicPartition, produceResult] {
	return dial.Protocol[outgoing, kafka.TopicPartition, produceResult]{
		Name: "dead-letters", Timeout: targetTimeout + time.Second, ConnectionsMax: targetConnectionsMax,
		Key:        func(o *outgoing) kafka.TopicPartition { return o.partition },
		Compatible: func(first, o *outgoing) bool { return first.partition.Topic == o.partition.Topic },
		Size:       func(o *outgoing) int { return len(o.batch) }, SizeMax: targetBatchBytesMax,
		Request: func(all []outgoing) kmsg.Request {
			topic := kmsg.ProduceRequestTopic{TopicID: all[0].partition.Topic}
			for _, o := range all {
				topic.Partitions = append(topic.Partitions, kmsg.ProduceRequestTopicPartition{
					Partition: int32(o.partition.Partition), Records: o.batch})
			}
			return &kmsg.ProduceRequest{Version: 13, Acks: -1, Topics: []kmsg.ProduceRequestTopic{topic},
				TimeoutMillis: int32(targetTimeout.Milliseconds())}
		},
		Results: func(response kmsg.Response) map[kafka.TopicPartition]*produceResult {
			results := map[kafka.TopicPartition]*produceResult{}
			for _, topic := range response.(*kmsg.ProduceResponse).Topics {
				for i, p := range topic.Partitions {
					id := kafka.TopicPartition{Topic: topic.TopicID, Partition: kafka.Partition(p.Partition)}
					results[id] = &topic.Partitions[i]
				}
			}
			return results
		}}
}
