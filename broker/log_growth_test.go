package broker

import (
	"fmt"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/base/budget"
	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
)

// deleteAllRecords empties the first partitions of testTopic, which all end at the same offset.
func deleteAllRecords(t *testing.T, c *testConn, partitions int32, end int64) {
	t.Helper()
	topic := kmsg.DeleteRecordsRequestTopic{Topic: testTopic}
	for i := range partitions {
		topic.Partitions = append(topic.Partitions,
			kmsg.DeleteRecordsRequestTopicPartition{Partition: i, Offset: -1})
	}
	q := &kmsg.DeleteRecordsRequest{Topics: []kmsg.DeleteRecordsRequestTopic{topic}}
	for _, p := range exchange[*kmsg.DeleteRecordsResponse](c, q).Topics[0].Partitions {
		if p.ErrorCode != 0 || p.LowWatermark != end {
			t.Fatalf("got %+v, want the low watermark %d", p, end)
		}
	}
}

func TestWideDeleteRecordsSharesCommits(t *testing.T) {
	const count = 200
	n := newTestNode(t, count)
	c := n.connect()
	exchange[*kmsg.ProduceResponse](c, n.wideProduce(batch.NewBuilder(), count))
	journal := n.shard.partitions.Get(kafka.TopicPartition{Topic: n.topic}).Dir.Logs.Journal
	before := journal.Stats().Commits
	deleteAllRecords(t, c, count, 1)
	if commits := journal.Stats().Commits - before; commits > count/10 {
		t.Errorf("%d commits", commits)
	}
}

func TestSegmentsStopAtTheBudget(t *testing.T) {
	const limit, partitions, batches = 64 << 10, 3, 40
	for _, careless := range []config.Entry{
		{Name: "log.roll.ms", Value: "1"},
		{Name: "log.index.size.max.bytes", Value: "12"},
	} {
		n := newTestNode(t, partitions, careless,
			config.Entry{Name: "client.state.max.bytes", Value: fmt.Sprint(limit)},
			config.Entry{Name: "log.segment.delete.delay.ms", Value: "0"})
		c := n.connect()
		for range batches {
			n.wallOffset += 2
			exchange[*kmsg.ProduceResponse](c, n.wideProduce(batch.NewBuilder(), partitions))
		}
		b := &n.shard.ctx.Budget
		if used := b.Used(budget.Segments); used < limit/3 || used > limit/2 {
			t.Errorf("%s: the segments use %d bytes", careless.Name, used)
		}
		deleteAllRecords(t, c, partitions, batches)
		n.runUntilIdle()
		if used := b.Used(budget.Segments); used != 0 {
			t.Errorf("%s: deleted segments use %d bytes", careless.Name, used)
		}
	}
}
