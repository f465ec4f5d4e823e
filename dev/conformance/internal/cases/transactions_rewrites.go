package cases

import (
	"context"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/core/coordinator/group/record"
	"odradek/core/kafka"
)

// checkRewrites verifies the records that Odradek has appended to a partition of
// __consumer_offsets, and lowers c.end to exclude them. Each must repeat one of Kafka's commits
// with the topic ID added, and no key may be rewritten twice.
func (c *responseCollector) checkRewrites(ctx context.Context, partition int32) error {
	written, known := c.ends[partition]
	if !known {
		c.ends[partition] = c.end
	}
	if !known || c.end <= written {
		return nil
	}
	topics, err := kadm.NewClient(c.client).ListTopics(ctx, transactionsTopic)
	if err != nil {
		return err
	}
	id := kafka.TopicID(topics[transactionsTopic].ID)
	records, err := c.readOffsets(ctx, partition)
	if err != nil {
		return err
	}
	allowed := map[string][]record.OffsetCommitValue{}
	for _, r := range records {
		key := string(r.Key)
		value, isCommit := committedValue(r)
		switch {
		case r.Offset >= written && !slices.Contains(allowed[key], value):
			return fmt.Errorf("offset %d is not a rewritten commit: %q, %+v", r.Offset, key, value)
		case r.Offset >= written:
			delete(allowed, key)
		case isCommit && value.TopicID.IsZero():
			value.TopicID = id
			allowed[key] = append(allowed[key], value)
		}
	}
	c.end = written
	return nil
}

func committedValue(r *kgo.Record) (value record.OffsetCommitValue, ok bool) {
	parsed, err := record.Parse(r.Key, r.Value)
	commit, ok := parsed.(*record.OffsetCommit)
	if err != nil || !ok || commit.Value == nil {
		return value, false
	}
	return *commit.Value, true
}

// readOffsets returns all records and markers of a partition of __consumer_offsets up to c.end.
func (c *responseCollector) readOffsets(
	ctx context.Context, partition int32,
) ([]*kgo.Record, error) {
	client, err := kgo.NewClient(kgo.SeedBrokers(c.broker), kgo.DisableClientMetrics(),
		kgo.KeepControlRecords(), kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{
			kafka.ConsumerOffsetsTopic: {partition: kgo.NewOffset().AtStart()}}))
	if err != nil {
		return nil, err
	}
	defer client.Close()
	var records []*kgo.Record
	for len(records) == 0 || records[len(records)-1].Offset < c.end-1 {
		fetches := client.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			return nil, fmt.Errorf("read the rewritten offsets: %w", err)
		}
		records = append(records, fetches.Records()...)
	}
	return records, nil
}
