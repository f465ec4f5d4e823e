package admin

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/internal/protocol/healing"
)

func TestOnlyHealingOfAFullISRIsNotUnderReplication(t *testing.T) {
	moves := []healing.Move{{Topic: "a", From: []kafka.BrokerID{1, 2}, To: []kafka.BrokerID{1, 3}}}
	for name, c := range map[string]struct {
		status        healing.Status
		isr, laterISR []int32
		want          int
	}{
		"by an operator":  {healing.Status{}, []int32{1, 2}, nil, 1},
		"by the healer":   {healing.Status{Running: moves}, []int32{1, 2}, nil, 0},
		"replacement":     {healing.Status{Running: moves}, []int32{1}, nil, 1},
		"just completed":  {healing.Status{Recent: moves}, []int32{1, 2}, []int32{1, 3}, 0},
		"an earlier move": {healing.Status{Recent: moves}, []int32{1, 2}, []int32{1, 2}, 1},
	} {
		h := HealthOf(&kadm.Metadata{Topics: kadm.TopicDetails{"a": {Partitions: kadm.PartitionDetails{
			0: {Topic: "a", Leader: 1, Replicas: []int32{1, 3, 2}, ISR: c.isr}}}}})
		h.Healing = &c.status
		later := &kmsg.MetadataResponse{Topics: []kmsg.MetadataResponseTopic{{Topic: new("a"),
			Partitions: []kmsg.MetadataResponseTopicPartition{{ISR: c.laterISR}}}}}
		h.Discount(h.healingAdditions(t.Context(), fixedResponse{later}))
		if len(h.UnderReplicated) != c.want || h.Brokers[3].OutOfSync != c.want {
			t.Errorf("%s: under-replicated %v, broker %+v", name, h.UnderReplicated, h.Brokers[3])
		}
	}
}
