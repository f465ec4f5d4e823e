package admin

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
)

// As in Kafka, a duplicate partition is described again, but only up to a limit.
func TestProducersAreRepeatedWithinBounds(t *testing.T) {
	producers := make([]kmsg.DescribeProducersResponseTopicPartitionActiveProducer, 1000)
	first := &kmsg.DescribeProducersResponseTopicPartition{ActiveProducers: producers}
	duplicate := make([]kmsg.DescribeProducersResponseTopicPartition, 3000)
	var repeats []repeatedProducers
	for i := range duplicate {
		repeats = append(repeats, repeatedProducers{&duplicate[i], first})
	}
	repeatProducers(repeats)
	total := 0
	for i := range duplicate {
		total += len(duplicate[i].ActiveProducers)
		if rejected := duplicate[i].ErrorCode == int16(kafka.ErrInvalidRequest); rejected !=
			(len(duplicate[i].ActiveProducers) == 0) {
			t.Fatalf("mention %d: code %d", i, duplicate[i].ErrorCode)
		}
	}
	if total > repeatedProducersMax || total < repeatedProducersMax-len(producers) {
		t.Errorf("%d producers", total)
	}
}
