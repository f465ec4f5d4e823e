package admin

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/partitions"
	"odradek/broker/internal/session"
	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/task"
)

// Bounds of what an answer says again and again: a request of some kilobytes may name a
// partition 200,000 times, and would otherwise fill the memory.
const (
	// invalidNameBytesMax is how many bytes of messages say why names are invalid. Partitions
	// behind them have the code alone.
	invalidNameBytesMax = 16 << 20
	// repeatedProducersMax is how many producers are described more than once. Partitions that
	// are named again behind them are INVALID_REQUEST.
	repeatedProducersMax = 1 << 19
)

// DescribeProducers (key 61) tells which idempotent producers a partition
// remembers, where each of them is, and where its open transaction begins. As in Kafka, a
// follower tells it, too. Source: KIP-664.
func (s *Handler) describeProducers(t *task.Task, _ *session.Request,
	body *kmsg.DescribeProducersRequest) kmsg.Response {
	response := kmsg.NewPtrDescribeProducersResponse()
	var ids []kafka.TopicPartition
	var answers []*kmsg.DescribeProducersResponseTopicPartition
	described := map[kafka.TopicPartition]*kmsg.DescribeProducersResponseTopicPartition{}
	var repeats []repeatedProducers
	quoted := 0
	for _, topic := range body.Topics {
		problem := controller.CheckTopicName(topic.Topic)
		answer := kmsg.NewDescribeProducersResponseTopic()
		answer.Topic = topic.Topic
		answer.Partitions = make([]kmsg.DescribeProducersResponseTopicPartition, len(topic.Partitions))
		response.Topics = append(response.Topics, answer)
		for i, partition := range topic.Partitions {
			place := &answer.Partitions[i]
			*place = kmsg.NewDescribeProducersResponseTopicPartition()
			place.Partition = partition
			if problem != "" {
				place.ErrorCode = int16(kafka.ErrInvalidTopicException)
				if quoted += len(problem); quoted <= invalidNameBytesMax {
					place.ErrorMessage = &problem
				}
				continue
			}
			id, known := s.partitions.PartitionNamed(topic.Topic, kafka.Partition(partition))
			if !known {
				place.ErrorCode = int16(kafka.ErrUnknownTopicOrPartition)
				if s.partitions.TopicNamed(topic.Topic) == nil {
					place.ErrorMessage = kmsg.StringPtr(session.NotHosted)
				}
				continue
			}
			if first := described[id]; first != nil {
				repeats = append(repeats, repeatedProducers{place, first})
				continue
			}
			described[id] = place
			ids, answers = append(ids, id), append(answers, place)
		}
	}
	s.partitions.AtPartitions(t, "DescribeProducers", ids, func(_ *task.Task, host *partitions.Hosted,
		absent kafka.ErrorCode, i int) {
		if host == nil {
			answers[i].ErrorCode = int16(absent)
			return
		}
		answers[i].ActiveProducers = activeProducers(host)
	})
	repeatProducers(repeats)
	return response
}

func activeProducers(host *partitions.Hosted) (
	list []kmsg.DescribeProducersResponseTopicPartitionActiveProducer) {
	for _, p := range host.Log.Producers() {
		active := kmsg.NewDescribeProducersResponseTopicPartitionActiveProducer()
		active.ProducerID, active.ProducerEpoch = int64(p.ID), int32(p.Epoch)
		active.LastSequence, active.LastTimestamp = int32(p.LastSequence), int64(p.LastTimestamp)
		active.CoordinatorEpoch = int32(p.CoordinatorEpoch)
		active.CurrentTxnStartOffset = int64(p.TransactionStart)
		list = append(list, active)
	}
	return list
}

// repeatedProducers is the answer to a partition that the request has named before.
type repeatedProducers struct {
	place, first *kmsg.DescribeProducersResponseTopicPartition
}

// repeatProducers answers as the first time, since Kafka does.
func repeatProducers(repeats []repeatedProducers) {
	repeated := 0
	for _, r := range repeats {
		if repeated += len(r.first.ActiveProducers); repeated > repeatedProducersMax {
			r.place.ErrorCode = int16(kafka.ErrInvalidRequest)
			continue
		}
		r.place.ErrorCode, r.place.ActiveProducers = r.first.ErrorCode, r.first.ActiveProducers
	}
}
