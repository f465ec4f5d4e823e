package consumer_test

import (
	"testing"

	"odradek/core/base/budget"
	"odradek/core/coordinator/group/consumer"
	"odradek/core/kafka"
	"odradek/dev/testkit/suite"
)

type emptyTopics struct{ consumer.Topics }

func (emptyTopics) Version() int64                     { return 1 }
func (emptyTopics) PartitionCount(kafka.TopicID) int32 { return 0 }

func TestTopicHashesStayWithinTheBudget(t *testing.T) {
	memory := budget.Budget{LimitBytes: 4 << 20}
	hashes := consumer.TopicHashes{Account: memory.Open(budget.Responses)}
	before := suite.LiveBytes()
	for i := range 40_000 {
		id := kafka.TopicID{byte(i), byte(i >> 8)}
		if hashes.Of(emptyTopics{}, id, "t") != new(consumer.TopicHashes).Of(emptyTopics{}, id, "t") {
			t.Fatalf("topic %d has a wrong hash", i)
		}
	}
	live, used := suite.LiveBytes()-before, memory.Used(budget.Responses)
	if used > memory.LimitBytes/4 || live > used*5/4 || used > 2*live {
		t.Errorf("%d bytes are counted as %d", live, used)
	}
	hashes.Clear()
	if left := memory.Used(budget.Responses); left != 0 {
		t.Errorf("%d bytes are left", left)
	}
}
