package generate

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/wire"
	"odradek/sim/chance"
	"odradek/sim/model"
)

func TestATopicAtThePartitionLimitIsOnlyValidated(t *testing.T) {
	draw := chance.New(1, "requests")
	state := model.New("client-", model.Broker{})
	api, _ := wire.Lookup(wire.KeyCreateTopics)
	large := 0
	for range 10_000 {
		q := Request(&draw, state, &api).(*kmsg.CreateTopicsRequest)
		for _, topic := range q.Topics {
			if topic.NumPartitions < 100 || topic.NumPartitions > partitionsPerRequestMax {
				continue
			}
			large++
			if !q.ValidateOnly {
				t.Fatalf("a request creates %d partitions", topic.NumPartitions)
			}
		}
	}
	if large == 0 {
		t.Error("no request approaches the limit")
	}
}
