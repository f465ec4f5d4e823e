package bench

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/rawconn"
)

const (
	// benchFetchVersion is the newest version of Fetch of which an answer has no fields of
	// variable size before the records, but for the topic's name.
	benchFetchVersion = 11
	// benchFetchBytes is what consumers ask of a partition by default.
	benchFetchBytes = 1 << 20
)

// produceVersion is the version of Produce that is sent: the first one with tags, which still
// names topics.
const produceVersion = 9

// produceRequest is a Produce of one batch, acknowledged by all replicas.
func produceRequest(topicName string, number int32, records []byte) *kmsg.ProduceRequest {
	request := kmsg.NewPtrProduceRequest()
	request.Version, request.Acks, request.TimeoutMillis = produceVersion, -1, 30_000
	topic, partition := kmsg.NewProduceRequestTopic(), kmsg.NewProduceRequestTopicPartition()
	topic.Topic, partition.Partition, partition.Records = topicName, number, records
	topic.Partitions = append(topic.Partitions, partition)
	request.Topics = append(request.Topics, topic)
	return request
}

// produced is the offset that the answer to a produceRequest gives its batch.
func produced(answer []byte) (int64, error) {
	response := kmsg.NewPtrProduceResponse()
	response.Version = produceVersion
	if err := rawconn.Decode(answer, response); err != nil {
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

// benchFetch is what a consumer with default settings asks of one partition, without a session.
func benchFetch(topicName string, number int32, offset int64) *kmsg.FetchRequest {
	request := kmsg.NewPtrFetchRequest()
	request.Version, request.MaxBytes, request.SessionEpoch = benchFetchVersion, 50<<20, -1
	request.MinBytes, request.MaxWaitMillis = 1, 500
	topic, partition := kmsg.NewFetchRequestTopic(), kmsg.NewFetchRequestTopicPartition()
	topic.Topic, partition.Partition, partition.FetchOffset = topicName, number, offset
	partition.PartitionMaxBytes = benchFetchBytes
	topic.Partitions = append(topic.Partitions, partition)
	request.Topics = append(request.Topics, topic)
	return request
}

// onlyFetched is the partition of the answer to a benchFetch.
func onlyFetched(answer []byte) (*kmsg.FetchResponseTopicPartition, error) {
	response := &kmsg.FetchResponse{Version: benchFetchVersion}
	if err := rawconn.Decode(answer, response); err != nil {
		return nil, err
	}
	if len(response.Topics) != 1 || len(response.Topics[0].Partitions) != 1 {
		return nil, clierr.ErrMissingResult
	}
	p := &response.Topics[0].Partitions[0]
	return p, kerr.ErrorForCode(p.ErrorCode)
}
