package broker

import (
	"fmt"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
	"odradek/core/journal/disktest"
)

// BenchmarkNewPartitions measures the CPU time and disk operations of creating a topic, and of its
// first and second Produce request to all partitions.
func BenchmarkNewPartitions(b *testing.B) {
	for _, partitions := range []int{1, 100, 5000} {
		for measured, name := range []string{"create", "first append", "second append"} {
			b.Run(fmt.Sprint(partitions, "/", name), func(b *testing.B) {
				benchmarkNewPartitions(b, partitions, measured)
			})
		}
	}
}

func benchmarkNewPartitions(b *testing.B, partitions, measured int) {
	operations, flushes := 0, 0
	count := func(op disktest.Op) error {
		operations++
		if op.Kind == "sync" || op.Kind == "syncdir" || op.Kind == "through" {
			flushes++
		}
		return nil
	}
	b.StopTimer()
	for range b.N {
		disk := disktest.New()
		n := bootTestNode(b, disk)
		create := func() { n.createTopic(partitions) }
		produce := func() { n.produceToAll(partitions) }
		for i, step := range []func(){create, produce, produce}[:measured+1] {
			if i == measured {
				disk.Before = count
				b.StartTimer()
			}
			step()
			n.runUntilIdle()
		}
		b.StopTimer()
		disk.Before = nil
		n.loop.Close()
	}
	b.ReportMetric(float64(operations)/float64(b.N), "disk-ops/op")
	b.ReportMetric(float64(flushes)/float64(b.N), "flushes/op")
}

func (n *testNode) produceToAll(partitions int) {
	builder := batch.NewBuilder()
	builder.Append(n.Wall(), nil, []byte("value"))
	records := builder.Build()
	topic := kmsg.ProduceRequestTopic{Topic: testTopic}
	for p := range int32(partitions) {
		topic.Partitions = append(topic.Partitions,
			kmsg.ProduceRequestTopicPartition{Partition: p, Records: records})
	}
	r := n.response(&kmsg.ProduceRequest{Version: 9, Acks: -1, TimeoutMillis: 1000,
		Topics: []kmsg.ProduceRequestTopic{topic}})
	for _, p := range r.(*kmsg.ProduceResponse).Topics[0].Partitions {
		if p.ErrorCode != 0 {
			n.t.Fatalf("partition %d: error %d", p.Partition, p.ErrorCode)
		}
	}
}
