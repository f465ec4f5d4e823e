package queue

import (
	"context"
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/internal/admin"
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
		batch, err := admin.Peek{Leader: metadata.Leader, Topic: at.Topic, TopicID: detail.ID,
			Partition: at.Partition, Offset: at.Offset, BytesMax: bytesMax}.Fetch(ctx, c.kafka)
		records, next = batch.Records, batch.Next
		return err
	})
	return records, next, wrap("read "+at.String(), err)
}
