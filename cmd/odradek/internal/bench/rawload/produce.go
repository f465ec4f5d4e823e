package rawload

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/cmd/odradek/internal/cli/clierr"
	"odradek/internal/client/rawconn"
)

// produceVersion is the first flexible Produce version. It identifies topics by name.
const produceVersion = 9

// ProduceRequest returns a Produce request for one batch with acks=all.
func ProduceRequest(topicName string, number int32, records []byte) *kmsg.ProduceRequest {
	request := kmsg.NewPtrProduceRequest()
	request.Version, request.Acks, request.TimeoutMillis = produceVersion, -1, 30_000
	topic, partition := kmsg.NewProduceRequestTopic(), kmsg.NewProduceRequestTopicPartition()
	topic.Topic, partition.Partition, partition.Records = topicName, number, records
	topic.Partitions = append(topic.Partitions, partition)
	request.Topics = append(request.Topics, topic)
	return request
}

// DecodeProduce returns the base offset in the response to a ProduceRequest.
func DecodeProduce(frame []byte) (int64, error) {
	response := kmsg.NewPtrProduceResponse()
	response.Version = produceVersion
	if err := rawconn.Decode(frame, response); err != nil {
		return 0, err
	}
	if len(response.Topics) != 1 || len(response.Topics[0].Partitions) != 1 {
		return 0, clierr.ErrMissingResult
	}
	p := &response.Topics[0].Partitions[0]
	if err := kerr.ErrorForCode(p.ErrorCode); err != nil {
		return 0, fmt.Errorf("partition %d: %w", p.Partition, err)
	}
	return p.BaseOffset, nil
}
