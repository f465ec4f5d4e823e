package snapshot

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
)

const scaleTopics, scalePartitions = 4, 5000

// BenchmarkManyPartitions measures the metadata operations that touch every partition.
func BenchmarkManyPartitions(b *testing.B) {
	static, _, err := config.Load(config.Sources{})
	if err != nil {
		b.Fatal(err)
	}
	empty := controller.View{Static: static, Image: image.Empty(), Random: rand.NewPCG(1, 1)}
	brokers := []record.Record{&record.FeatureLevelRecord{Name: controller.EligibleFeature, Level: 1}}
	for id := range kafka.BrokerID(3) {
		brokers = append(brokers, &record.RegisterBrokerRecord{BrokerID: id})
	}
	empty = applied(b, empty, brokers)
	full := createTopics(b, empty)
	shrunk := applied(b, full, append(full.Fence(2), brokers...))
	contents := slices.Concat(Batches(full.Image, RecordsPerBatch)...)
	run := func(name string, operation func(b *testing.B)) {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				operation(b)
			}
			b.ReportMetric(float64(b.Elapsed())/float64(b.N*scaleTopics*scalePartitions), "ns/partition")
		})
	}
	run("create", func(b *testing.B) { createTopics(b, empty) })
	run("fence", func(b *testing.B) { applied(b, full, full.Fence(2)) })
	run("expand", func(b *testing.B) { expandISRs(b, expandISRs(b, shrunk, 0), 1) })
	run("write", func(*testing.B) { Batches(full.Image, RecordsPerBatch) })
	run("load", func(b *testing.B) {
		if _, err := Parse(contents, ID{End: 1}); err != nil {
			b.Fatal(err)
		}
	})
}

func applied(b *testing.B, v controller.View, records []record.Record) controller.View {
	next, err := ApplyRecords(v.Image, controller.MetadataVersionMax, records, image.Provenance{})
	if err != nil || len(records) == 0 {
		b.Fatalf("applying %d records: %v", len(records), err)
	}
	v.Image = next
	return v
}

func createTopics(b *testing.B, v controller.View) controller.View {
	for i := range scaleTopics {
		records, _ := controller.CreateTopics(v, nil, &kmsg.CreateTopicsRequest{
			Topics: []kmsg.CreateTopicsRequestTopic{
				{Topic: fmt.Sprint(i), NumPartitions: scalePartitions, ReplicationFactor: 3}}})
		v = applied(b, v, records)
	}
	return v
}

func expandISRs(b *testing.B, v controller.View, leader kafka.BrokerID) controller.View {
	q := &kmsg.AlterPartitionRequest{BrokerID: int32(leader)}
	for topic := range v.Image.Topics() {
		one := kmsg.AlterPartitionRequestTopic{TopicID: topic.ID}
		for i, p := range topic.Partitions() {
			if p.Leader == leader {
				one.Partitions = append(one.Partitions, kmsg.AlterPartitionRequestTopicPartition{
					Partition: int32(i), LeaderEpoch: int32(p.LeaderEpoch),
					PartitionEpoch: int32(p.PartitionEpoch), NewISR: []int32{0, 1, 2}})
			}
		}
		q.Topics = append(q.Topics, one)
	}
	records, _ := controller.AlterPartition(v, nil, q)
	return applied(b, v, records)
}
