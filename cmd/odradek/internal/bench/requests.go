package bench

import (
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/cmd/odradek/internal/cli/clierr"
	"odradek/internal/client/rawconn"
	"odradek/internal/client/rawfetch"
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
