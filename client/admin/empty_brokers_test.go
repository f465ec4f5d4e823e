package admin

import (
	"fmt"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"

	"odradek/core/kafka"
	"odradek/core/protocol/healing"
)

func TestOnlyABrokerThatABalanceFillsIsReportedAsEmpty(t *testing.T) {
	for name, test := range map[string]struct {
		change func(*Health)
		want   int
	}{
		"empty":         {func(*Health) {}, 1},
		"hidden topics": {func(h *Health) { h.Brokers[3].IsEmpty = false }, 0},
		"one partition": {func(h *Health) { delete(h.Metadata.Topics["a"].Partitions, 1) }, 0},
		"other down":    {func(h *Health) { h.Brokers[2].Unfenced = false }, 0},
		"cordoned":      {func(h *Health) { h.Brokers[3].Dirs = []LogDir{{Cordoned: true}} }, 0},
		"excluded":      {func(h *Health) { h.Healing.ExcludedBrokers = []kafka.BrokerID{3} }, 0},
		"fixed topic":   {func(h *Health) { h.Healing.ExcludedTopics = []string{"a*"} }, 0},
		"fixed rack":    {func(h *Health) { h.Healing.ExcludedBrokers = []kafka.BrokerID{1} }, 0},
	} {
		partitions := kadm.PartitionDetails{}
		for i := range int32(2) {
			partitions[i] = kadm.PartitionDetail{Topic: "a", Partition: i, Leader: 1,
				Replicas: []int32{1, 2}, ISR: []int32{1, 2}}
		}
		m := &kadm.Metadata{Topics: kadm.TopicDetails{"a": {Topic: "a", Partitions: partitions}}}
		for id := range int32(3) {
			m.Brokers = append(m.Brokers, kadm.BrokerDetail{NodeID: id + 1, Rack: new(fmt.Sprint(id % 2))})
		}
		h := HealthOf(m)
		h.Brokers[3].IsEmpty = true
		h.Healing = &healing.Status{}
		test.change(h)
		if got := h.emptyBrokerWarnings(); len(got) != test.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}
