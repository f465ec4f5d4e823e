package bench

import (
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/rawconn"
	"odradek/client/rawfetch"
	"odradek/cmd/odradek/internal/clierr"
)

const (
	// fetchVersion is the last Fetch version in whose response the topic name is the only
	// variable-length field before the records. skimFetch relies on that to read fields at fixed
	// positions.
	fetchVersion = 11
	// fetchBytes is the default max.partition.fetch.bytes.
	fetchBytes = 1 << 20
)

// fetchRequest returns a sessionless Fetch request for one partition, with consumer defaults.
func fetchRequest(topicName string, number int32, offset int64) *kmsg.FetchRequest {
	options := rawfetch.Options{Wait: 500 * time.Millisecond, BytesMin: 1, BytesMax: 50 << 20}
	request := options.Request(
		rawfetch.Partition{Topic: topicName, Index: number, Offset: offset, BytesMax: fetchBytes})
	request.Version = fetchVersion
	return request
}

// decodeFetch returns the partition in the response to a fetchRequest.
func decodeFetch(frame []byte) (*kmsg.FetchResponseTopicPartition, error) {
	response := &kmsg.FetchResponse{Version: fetchVersion}
	if err := rawconn.Decode(frame, response); err != nil {
		return nil, err
	}
	p, err := rawfetch.Single(response)
	if err != nil {
		return nil, clierr.ErrMissingResult
	}
	return p, kerr.ErrorForCode(p.ErrorCode)
}

// produceVersion is the first flexible Produce version. It identifies topics by name.
const produceVersion = 9

// produceRequest returns a Produce request for one batch with acks=all.
func produceRequest(topicName string, number int32, records []byte) *kmsg.ProduceRequest {
	request := kmsg.NewPtrProduceRequest()
	request.Version, request.Acks, request.TimeoutMillis = produceVersion, -1, 30_000
	topic, partition := kmsg.NewProduceRequestTopic(), kmsg.NewProduceRequestTopicPartition()
	topic.Topic, partition.Partition, partition.Records = topicName, number, records
	topic.Partitions = append(topic.Partitions, partition)
	request.Topics = append(request.Topics, topic)
	return request
}

// decodeProduce returns the base offset in the response to a produceRequest.
func decodeProduce(frame []byte) (int64, error) {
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
