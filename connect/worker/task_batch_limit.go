package worker

import (
	"context"
	"strconv"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
)

const (
	// describeTimeout is short, because the producer's metadata update waits for the response.
	describeTimeout = 2 * time.Second
	// batchBytesMin is the lowest limit that kgo accepts.
	batchBytesMin = 512
)

// batchLimits keeps record batches within each topic's max.message.bytes. kgo does not split a
// batch that a broker rejects, so no single limit suits a connector whose topics differ.
type batchLimits struct {
	admin      *kadm.Client
	configured int32

	mutex sync.Mutex
	// topic and limit cache the last lookup. One entry is enough, because kgo looks up all partitions
	// of a topic in a row.
	topic string
	limit int32
}

// forTopic returns the lower of the configured limit and the topic's max.message.bytes. It returns
// the configured limit if the topic cannot be described.
func (b *batchLimits) forTopic(topic string) int32 {
	if topic == "" { // kgo passes "" when it validates its options
		return b.configured
	}
	b.mutex.Lock()
	defer b.mutex.Unlock()
	if topic == b.topic {
		return b.limit
	}
	b.topic, b.limit = topic, b.configured
	ctx, cancel := context.WithTimeout(context.Background(), describeTimeout)
	defer cancel()
	described, _ := b.admin.DescribeTopicConfigs(ctx, topic) // empty after an error
	for _, resource := range described {
		for _, c := range resource.Configs {
			if c.Key != "max.message.bytes" {
				continue
			}
			if n, err := strconv.ParseInt(c.MaybeValue(), 10, 32); err == nil {
				b.limit = min(b.limit, max(int32(n), batchBytesMin))
			}
		}
	}
	return b.limit
}
