package cases

import (
	"context"
	"fmt"
	"hash/crc32"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
	"odradek/core/kafka"
)

// queryTransactions returns a broker's transactional state as lines of text: offsets, each batch
// with its aborted transactions, committed records, producer state and group offsets.
//
// ends has the end offsets of __consumer_offsets as Kafka wrote it, and receives those that it
// lacks. Later records must be rewritten offsets, and do not count for the result.
func queryTransactions(ctx context.Context, broker string, ends map[int32]int64) ([]string, error) {
	client, err := kgo.NewClient(kgo.SeedBrokers(broker), kgo.DisableClientMetrics())
	if err != nil {
		return nil, err
	}
	defer client.Close()
	c := &responseCollector{client: client, broker: broker, ends: ends}
	for _, topic := range transactionTopics() {
		for partition := range transactionPartitions(topic) {
			if err := c.partition(ctx, topic, partition); err != nil {
				return nil, fmt.Errorf("%s-%d: %w", topic, partition, err)
			}
		}
	}
	for i := range transactionGroups {
		for _, stable := range []bool{false, true} {
			if err := c.group(ctx, fmt.Sprintf("group-%d", i), stable); err != nil {
				return nil, err
			}
		}
	}
	return c.lines, nil
}

// transactionTopics returns the topics that contain transactions.
func transactionTopics() []string {
	return []string{transactionsTopic, compactedTopic, kafka.ConsumerOffsetsTopic}
}

// transactionPartitions returns the partition count of a topic in transactionTopics.
func transactionPartitions(topic string) int32 {
	return map[string]int32{transactionsTopic: 2, compactedTopic: 1,
		kafka.ConsumerOffsetsTopic: 3}[topic]
}

// responseCollector formats a broker's responses as lines.
type responseCollector struct {
	client *kgo.Client
	broker string
	lines  []string
	ends   map[int32]int64
	end    int64 // of the current partition, without rewritten offsets
}

func (c *responseCollector) addf(format string, args ...any) {
	c.lines = append(c.lines, fmt.Sprintf(format, args...))
}

// partition collects a partition's offsets, batches, committed records and producers.
func (c *responseCollector) partition(ctx context.Context, topic string, partition int32) error {
	admin := kadm.NewClient(c.client)
	start, err := admin.ListStartOffsets(ctx, topic)
	if err != nil {
		return err
	}
	end, err := admin.ListEndOffsets(ctx, topic)
	if err != nil {
		return err
	}
	stable, err := admin.ListCommittedOffsets(ctx, topic)
	if err != nil {
		return err
	}
	from, _ := start.Lookup(topic, partition)
	to, _ := end.Lookup(topic, partition)
	committed, _ := stable.Lookup(topic, partition)
	c.end = to.Offset
	if topic == kafka.ConsumerOffsetsTopic {
		if err := c.checkRewrites(ctx, partition); err != nil {
			return err
		}
	}
	c.addf("%s-%d: from %d to %d, committed to %d", topic, partition,
		from.Offset, c.end, min(committed.Offset, c.end))
	for _, isolation := range []int8{0, 1} {
		for offset := from.Offset; offset < c.end; {
			next, err := c.batch(ctx, topic, partition, offset, isolation)
			if err != nil {
				return fmt.Errorf("batch at %d: %w", offset, err)
			}
			if next == offset {
				break
			}
			offset = next
		}
	}
	if topic != kafka.ConsumerOffsetsTopic {
		bounds := [2]int64{from.Offset, committed.Offset}
		if err := c.contents(ctx, topic, partition, bounds); err != nil {
			return err
		}
	}
	return c.producers(ctx, topic, partition)
}

// batch collects the batch at offset and the aborted transactions in the Fetch response, and
// returns the offset after the batch. It ignores aborted transactions that start after the batch.
// Kafka may list them, because it searches for aborted transactions up to the next entry of its
// offset index.
func (c *responseCollector) batch(ctx context.Context, topic string, partition int32, offset int64,
	isolation int8) (next int64, err error) {
	q := kmsg.NewPtrFetchRequest()
	q.Version, q.MaxBytes, q.MinBytes, q.MaxWaitMillis = 12, 1, 0, 0
	q.IsolationLevel, q.SessionEpoch = isolation, -1
	p := kmsg.NewFetchRequestTopicPartition()
	p.Partition, p.FetchOffset, p.PartitionMaxBytes = partition, offset, 1
	t := kmsg.NewFetchRequestTopic()
	t.Topic, t.Partitions = topic, append(t.Partitions, p)
	q.Topics = append(q.Topics, t)
	shards := c.client.RequestSharded(ctx, fetchV12{q})
	if shards[0].Err != nil {
		return 0, shards[0].Err
	}
	got := shards[0].Resp.(*kmsg.FetchResponse)
	if err := kerr.ErrorForCode(got.ErrorCode); err != nil {
		return 0, err
	}
	found := got.Topics[0].Partitions[0]
	if err := kerr.ErrorForCode(found.ErrorCode); err != nil {
		return 0, err
	}
	next, text, producer := offset, "nothing", kafka.NoProducerID
	if len(found.RecordBatches) > 0 {
		b, _, err := batch.Next(found.RecordBatches)
		if err != nil {
			return 0, err
		}
		if next = int64(b.NextOffset()); !b.IsControl() && b.RecordCount() > 0 {
			producer = b.ProducerID()
		}
		text = fmt.Sprintf("%d..%d crc %x", b.BaseOffset(), b.LastOffset(),
			crc32.ChecksumIEEE(b[batch.PrefixSize+4:]))
	}
	aborted := slices.DeleteFunc(found.AbortedTransactions,
		func(t kmsg.FetchResponseTopicPartitionAbortedTransaction) bool {
			// In a compacted topic, compare only the transactions of this batch's producer. A rebuilt
			// transaction index omits the transactions whose records compaction has removed.
			removed := strings.Contains(topic, "compacted") && t.ProducerID != int64(producer)
			return t.FirstOffset >= next || removed
		})
	var list []string
	for _, t := range aborted {
		list = append(list, fmt.Sprintf("{%d from %d}", t.ProducerID, t.FirstOffset))
	}
	c.addf("%s-%d isolation %d at %d: %s, aborted %v, watermarks %d %d", topic, partition, isolation,
		offset, text, list, min(found.HighWatermark, c.end), min(found.LastStableOffset, c.end))
	return next, nil
}

// fetchV12 limits a Fetch request to the last version that identifies topics by name.
type fetchV12 struct{ *kmsg.FetchRequest }

// MaxVersion implements kmsg.Request.
func (p fetchV12) MaxVersion() int16 { return 12 }

// contents collects the records that a read_committed consumer receives. bounds holds the start
// offset and the exclusive end offset.
func (c *responseCollector) contents(ctx context.Context, topic string, partition int32,
	bounds [2]int64) error {
	client, err := kgo.NewClient(kgo.SeedBrokers(c.broker), kgo.DisableClientMetrics(),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.KeepControlRecords(),
		kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{
			topic: {partition: kgo.NewOffset().At(bounds[0])}}))
	if err != nil {
		return err
	}
	defer client.Close()
	for last := int64(-1); last < bounds[1]-1; {
		fetches := client.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			return fmt.Errorf("read committed records from %d on: %w", last+1, err)
		}
		fetches.EachRecord(func(r *kgo.Record) {
			last = r.Offset
			c.addf("%s-%d committed %d: %s %x", topic, partition, r.Offset, r.Key,
				crc32.ChecksumIEEE(r.Value))
		})
	}
	return nil
}

// producers collects the partition's producer state.
func (c *responseCollector) producers(ctx context.Context, topic string, partition int32) error {
	q := kmsg.NewPtrDescribeProducersRequest()
	t := kmsg.NewDescribeProducersRequestTopic()
	t.Topic, t.Partitions = topic, []int32{partition}
	q.Topics = append(q.Topics, t)
	response, err := q.RequestWith(ctx, c.client)
	if err != nil {
		return err
	}
	producers := response.Topics[0].Partitions[0].ActiveProducers
	slices.SortFunc(producers,
		func(a, b kmsg.DescribeProducersResponseTopicPartitionActiveProducer) int {
			return int(a.ProducerID - b.ProducerID)
		})
	for _, p := range producers {
		c.addf("%s-%d producer %d: epoch %d, sequence %d, at %d, coordinator %d, transaction from %d",
			topic, partition, p.ProducerID, p.ProducerEpoch, p.LastSequence, p.LastTimestamp,
			p.CoordinatorEpoch, p.CurrentTxnStartOffset)
	}
	return nil
}

// group collects a group's offsets, with or without requiring them to be stable.
func (c *responseCollector) group(ctx context.Context, group string, stable bool) error {
	q := kmsg.NewPtrOffsetFetchRequest()
	q.RequireStable = stable
	requested := kmsg.NewOffsetFetchRequestGroup()
	requested.Group, requested.Topics = group, nil
	q.Groups = append(q.Groups, requested)
	response, err := q.RequestWith(ctx, c.client)
	if err != nil {
		return err
	}
	for _, g := range response.Groups {
		c.addf("%s, stable %v: error %d", g.Group, stable, g.ErrorCode)
		for _, t := range g.Topics {
			slices.SortFunc(t.Partitions, func(a, b kmsg.OffsetFetchResponseGroupTopicPartition) int {
				return int(a.Partition - b.Partition)
			})
			for _, p := range t.Partitions {
				c.addf("%s, stable %v: %s-%d at %d, epoch %d, metadata %q, error %d", g.Group, stable,
					t.Topic, p.Partition, p.Offset, p.LeaderEpoch, *p.Metadata, p.ErrorCode)
			}
		}
	}
	return nil
}
