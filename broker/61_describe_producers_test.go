package broker

import (
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/wire"
	"odradek/dev/testkit/suite"
)

// describeProducers sends DescribeProducers for partitions of one topic.
func (c *testConn) describeProducers(topic string, partitions []int32) (
	[]kmsg.DescribeProducersResponseTopicPartition, int) {
	c.node.t.Helper()
	q := kmsg.NewPtrDescribeProducersRequest()
	q.Topics = []kmsg.DescribeProducersRequestTopic{{Topic: topic, Partitions: partitions}}
	r := kmsg.NewPtrDescribeProducersResponse()
	response := c.roundTrip(q, wire.KeyDescribeProducers)
	if err := r.ReadFrom(response); err != nil || len(r.Topics[0].Partitions) != len(partitions) {
		c.node.t.Fatalf("%v, %d topics", err, len(r.Topics))
	}
	return r.Topics[0].Partitions, len(response)
}

// A small request that repeats a long invalid name must not exhaust memory.
func TestInvalidTopicMessagesAreBounded(t *testing.T) {
	suite.LongOnly(t)
	c := newTestNode(t, 1).connect()
	name := strings.Repeat("!", 32_000)
	results, bytes := c.describeProducers(name, make([]int32, 2000))
	if bytes > 20<<20 {
		t.Errorf("the response has %d bytes", bytes)
	}
	for i, p := range results {
		if p.ErrorCode != int16(kafka.ErrInvalidTopicException) ||
			i < 100 && !strings.Contains(*p.ErrorMessage, name) {
			t.Fatalf("partition %d: code %d", i, p.ErrorCode)
		}
	}
}

func TestDescribeProducersRepeatsDuplicatePartitions(t *testing.T) {
	c := newTestNode(t, 2).connect()
	results, _ := c.describeProducers(testTopic, []int32{1, 0, 1, 2, 2})
	codes := []int16{}
	for _, p := range results {
		codes = append(codes, p.ErrorCode)
	}
	if !slices.Equal(codes, []int16{0, 0, 0, 3, 3}) {
		t.Errorf("codes %v", codes)
	}
}
