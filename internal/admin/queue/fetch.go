package queue

import (
	"cmp"
	"context"
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// The byte limits of a fetch. A broker returns the first batch even if it exceeds the limit.
const (
	oneBatch   = 1
	chunkBytes = 1 << 20
)

// Location identifies a record.
type Location struct {
	Topic     string
	Partition int32
	Offset    int64
}

// String returns a form such as "jobs partition 0 offset 7".
func (l Location) String() string {
	return fmt.Sprintf("%s offset %d", partitionName(l.Topic, l.Partition), l.Offset)
}

func partitionName(topic string, partition int32) string {
	return fmt.Sprintf("%s partition %d", topic, partition)
}

// fetch returns records at or after a location, and the offset at which to continue. Unlike a
// consumer it does not wait for records, so the caller can tell a missing record from a slow one.
func (c *Client) fetch(
	ctx context.Context, at Location, bytesMax int32,
) (records []*kgo.Record, next int64, err error) {
	err = retry(ctx, func() error {
		detail, err := c.topic(ctx, at.Topic)
		if err != nil {
			return err
		}
		metadata, found := detail.Partitions[at.Partition]
		if !found || metadata.Leader < 0 {
			return kerr.LeaderNotAvailable
		}
		partition := kmsg.NewFetchRequestTopicPartition()
		partition.Partition, partition.FetchOffset = at.Partition, at.Offset
		partition.PartitionMaxBytes = bytesMax
		request := kmsg.NewPtrFetchRequest()
		request.ReplicaID, request.SessionEpoch = -1, -1
		request.Topics = []kmsg.FetchRequestTopic{{Topic: at.Topic, TopicID: detail.ID,
			Partitions: []kmsg.FetchRequestTopicPartition{partition}}}
		response, err := request.RequestWith(ctx, c.kafka.Broker(int(metadata.Leader)))
		if err != nil {
			return err
		}
		if len(response.Topics) != 1 || len(response.Topics[0].Partitions) != 1 {
			// A throttled response is empty.
			return cmp.Or[error](kerr.ErrorForCode(response.ErrorCode), kerr.ThrottlingQuotaExceeded)
		}
		fetched, after := kgo.ProcessFetchPartition(
			kgo.ProcessFetchPartitionOpts{Topic: at.Topic, Partition: at.Partition, Offset: at.Offset},
			&response.Topics[0].Partitions[0], kgo.DefaultDecompressor(), nil)
		records, next = fetched.Records, after
		return fetched.Err
	})
	return records, next, wrap("read "+at.String(), err)
}
