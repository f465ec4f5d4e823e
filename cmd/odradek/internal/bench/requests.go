package bench

import (
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/cmd/odradek/internal/cli/clierr"
	"odradek/internal/client/rawconn"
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
	request := kmsg.NewPtrFetchRequest()
	request.Version, request.MaxBytes, request.SessionEpoch = fetchVersion, 50<<20, -1
	request.MinBytes, request.MaxWaitMillis = 1, 500
	topic, partition := kmsg.NewFetchRequestTopic(), kmsg.NewFetchRequestTopicPartition()
	topic.Topic, partition.Partition, partition.FetchOffset = topicName, number, offset
	partition.PartitionMaxBytes = fetchBytes
	topic.Partitions = append(topic.Partitions, partition)
	request.Topics = append(request.Topics, topic)
	return request
}

// decodeFetch returns the partition in the response to a fetchRequest.
func decodeFetch(frame []byte) (*kmsg.FetchResponseTopicPartition, error) {
	response := &kmsg.FetchResponse{Version: fetchVersion}
	if err := rawconn.Decode(frame, response); err != nil {
		return nil, err
	}
	if len(response.Topics) != 1 || len(response.Topics[0].Partitions) != 1 {
		return nil, clierr.ErrMissingResult
	}
	p := &response.Topics[0].Partitions[0]
	return p, kerr.ErrorForCode(p.ErrorCode)
}
