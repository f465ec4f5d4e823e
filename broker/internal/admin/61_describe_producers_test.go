package admin

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
)

// TestProducersAreRepeatedWithinBounds: a partition that is named twice is described
// twice, as by Kafka, but not any number of times.
func TestProducersAreRepeatedWithinBounds(t *testing.T) {
	producers := make([]kmsg.DescribeProducersResponseTopicPartitionActiveProducer, 1000)
	first := &kmsg.DescribeProducersResponseTopicPartition{ActiveProducers: producers}
	again := make([]kmsg.DescribeProducersResponseTopicPartition, 3000)
	var repeats []repeatedProducers
	for i := range again {
		repeats = append(repeats, repeatedProducers{&again[i], first})
	}
	repeatProducers(repeats)
	total := 0
	for i := range again {
		total += len(again[i].ActiveProducers)
		if refused := again[i].ErrorCode == int16(kafka.ErrInvalidRequest); refused !=
			(len(again[i].ActiveProducers) == 0) {
			t.Fatalf("mention %d: code %d", i, again[i].ErrorCode)
		}
	}
	if total > repeatedProducersMax || total < repeatedProducersMax-len(producers) {
		t.Errorf("%d producers", total)
	}
}
