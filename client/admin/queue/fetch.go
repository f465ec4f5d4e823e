package queue

import (
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"odradek/client/admin"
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

// fetched is the result of a fetch.
type fetched struct {
	admin.Peeked
	topicID kadm.TopicID
}

// fetch returns records at or after a location, and the offset at which to continue. Unlike a
// consumer it does not wait for records, so the caller can tell a missing record from a slow one.
func (c *Client) fetch(ctx context.Context, at Location, bytesMax int32) (got fetched, err error) {
	err = retry(ctx, func() error {
		id, leader, err := c.leader(ctx, at.Topic, at.Partition)
		if got.topicID = id; err == nil {
			got.Peeked, err = admin.Peek{Leader: leader, Topic: at.Topic, TopicID: id,
				Partition: at.Partition, Offset: at.Offset, BytesMax: bytesMax}.Fetch(ctx, c.kafka)
		}
		return err
	})
	return got, wrap("read "+at.String(), err)
}

// fetchStored is like fetch, but waits for records that the leader has to download.
func (c *Client) fetchStored(ctx context.Context, at Location, bytesMax int32) (
	got fetched, err error) {
	pending := func(err error) bool { return errors.Is(err, admin.ErrDownloading) }
	err = retryIf(ctx, pending, func() error {
		if got, err = c.fetch(ctx, at, bytesMax); err == nil && got.IsDownloading() {
			err = wrap("read "+at.String(), admin.ErrDownloading)
		}
		return err
	})
	return got, err
}

// leader returns the ID of a topic and the leader of one of its partitions.
func (c *Client) leader(
	ctx context.Context, topic string, partition int32,
) (kadm.TopicID, int32, error) {
	detail, err := c.topic(ctx, topic)
	metadata, found := detail.Partitions[partition]
	if err == nil && (!found || metadata.Leader < 0) {
		err = kerr.LeaderNotAvailable
	}
	return detail.ID, metadata.Leader, err
}
