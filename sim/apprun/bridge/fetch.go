package bridge

import (
	"iter"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
	"odradek/core/kafka"
)

// FetchFrom makes one fetch. The error is the partition's, or ErrUnavailable.
func (cl Client) FetchFrom(leader kafka.BrokerID, topic string, partition int32, offset int64,
	isolation int8, wait time.Duration) (result kmsg.FetchResponseTopicPartition, _ error) {
	p := kmsg.NewFetchRequestTopicPartition()
	p.Partition = partition
	p.FetchOffset = offset
	p.PartitionMaxBytes = 1 << 20
	request := kmsg.NewPtrFetchRequest()
	request.Version = 12
	request.IsolationLevel = isolation
	request.MinBytes = 1
	request.MaxWaitMillis = int32(wait.Milliseconds())
	request.Topics = []kmsg.FetchRequestTopic{{Topic: topic,
		Partitions: []kmsg.FetchRequestTopicPartition{p}}}
	response, err := Send[*kmsg.FetchResponse](cl, cl.Broker(cl.Task, leader), request)
	if err != nil || len(response.Topics) == 0 { // a throttled response is empty
		return result, ErrUnavailable
	}
	result = response.Topics[0].Partitions[0]
	return result, kerr.ErrorForCode(result.ErrorCode)
}

// Batches yields the complete batches at the start of data.
func Batches(data []byte) iter.Seq[batch.Batch] {
	return func(yield func(batch.Batch) bool) {
		for len(data) > 0 {
			b, rest, err := batch.Next(data)
			if err != nil || !yield(b) {
				return
			}
			data = rest
		}
	}
}
