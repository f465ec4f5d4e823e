package deadletter

import (
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/access"
	"odradek/broker/internal/dial"
	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/task"
)

const (
	// requestTimeout limits the creation of a topic and the acknowledgement of a batch.
	requestTimeout = 5 * time.Second
	// connectionsMax limits a shard's connections to one broker. With several, a target partition
	// that cannot commit does not delay all others.
	connectionsMax = 4
)

// target is a partition of a dead-letter topic.
type target struct {
	partition kafka.TopicPartition
	// bytesMax is the topic's max.message.bytes.
	bytesMax int
}

// resolve checks that a topic may receive dead letters, and creates it if that is enabled.
func (w *Writer) resolve(t *task.Task, name string, source kafka.Partition) (target, error) {
	if problem := w.View(w.Image).CheckDeadLetterName(name); problem != "" {
		return target{}, fmt.Errorf("%w: %s", errName, problem)
	}
	code := kafka.ErrUnknownTopicOrPartition
	if w.Image.Topic(name) == nil && w.Node.Share.DeadLetterAutoCreate {
		code = w.createTopic(t, name)
	}
	topic := w.Image.Topic(name)
	if topic == nil || topic.PartitionCount() == 0 {
		return target{}, fmt.Errorf("%w: %w", errNoTopic, code)
	}
	settings := w.View(w.Image).TopicConfig(name)
	if !settings.DeadLetterEnabled {
		return target{}, errNotEnabled
	}
	id := kafka.TopicPartition{Topic: topic.ID,
		Partition: source % kafka.Partition(topic.PartitionCount())}
	return target{id, settings.MaxMessageBytes}, nil
}

// createTopic creates a dead-letter topic with the default partition count and replication factor.
// Its configs allow records without keys and tolerate clock differences between brokers.
func (w *Writer) createTopic(t *task.Task, name string) kafka.ErrorCode {
	q := kmsg.NewPtrCreateTopicsRequest()
	q.Version, q.TimeoutMillis = 7, int32(requestTimeout.Milliseconds())
	q.Topics = []kmsg.CreateTopicsRequestTopic{{Topic: name, NumPartitions: -1, ReplicationFactor: -1,
		Configs: []kmsg.CreateTopicsRequestTopicConfig{
			{Name: config.DeadLetterEnable, Value: kmsg.StringPtr("true")},
			{Name: config.CleanupPolicy, Value: kmsg.StringPtr("delete")},
			{Name: config.MessageTimestampType, Value: kmsg.StringPtr("LogAppendTime")},
		}}}
	response, ok := w.cluster.SendToController(t, access.Self(), q).(*kmsg.CreateTopicsResponse)
	if !ok || len(response.Topics) != 1 {
		return kafka.ErrNotController // the node is stopping
	}
	return kafka.ErrorCode(response.Topics[0].ErrorCode)
}

// send produces a batch to the local or remote leader with acks=all.
func (w *Writer) send(t *task.Task, to kafka.TopicPartition, b batch.Batch) kafka.ErrorCode {
	p := w.Image.Partition(to)
	switch {
	case p == nil || p.Leader == kafka.NoBroker:
		return kafka.ErrLeaderNotAvailable
	case p.Leader == w.Node.NodeID:
		return w.produce.AppendOwn(t, to, b, requestTimeout)
	}
	result := w.remote.Call(t, p.Leader, outgoing{to, b}, t.Now().Plus(requestTimeout))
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
		Name: "dead-letters", Timeout: requestTimeout + time.Second, ConnectionsMax: connectionsMax,
		Key:        func(o *outgoing) kafka.TopicPartition { return o.partition },
		Compatible: func(first, o *outgoing) bool { return first.partition.Topic == o.partition.Topic },
		Size:       func(o *outgoing) int { return len(o.batch) }, SizeMax: batchBytesMax,
		Request: func(all []outgoing) kmsg.Request {
			topic := kmsg.ProduceRequestTopic{TopicID: all[0].partition.Topic}
			for _, o := range all {
				topic.Partitions = append(topic.Partitions, kmsg.ProduceRequestTopicPartition{
					Partition: int32(o.partition.Partition), Records: o.batch})
			}
			return &kmsg.ProduceRequest{Version: 13, Acks: -1, Topics: []kmsg.ProduceRequestTopic{topic},
				TimeoutMillis: int32(requestTimeout.Milliseconds())}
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
