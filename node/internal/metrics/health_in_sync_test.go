package metrics

import (
	"testing"

	"odradek/core/kafka"
	"odradek/core/metadata/image"
)

func TestOnlyALaggingReplicaIsOutOfSync(t *testing.T) {
	type ids = []kafka.BrokerID
	for name, p := range map[string]*image.Partition{
		"lagging":     {Leader: 2, Replicas: ids{1, 2}, ISR: ids{2}},
		"other lags":  {Leader: 2, Replicas: ids{1, 2, 3}, ISR: ids{1, 2}},
		"not hosted":  {Leader: 2, Replicas: ids{2, 3}, ISR: ids{2}},
		"being added": {Leader: 2, Replicas: ids{1, 2}, ISR: ids{2}, AddingReplicas: ids{1}},
		"no leader":   {Leader: kafka.NoBroker, Replicas: ids{1, 2}, ELR: ids{2}},
	} {
		if got := outOfSync(p, 1); got != (name == "lagging") {
			t.Errorf("%s: out of sync is %v", name, got)
		}
	}
}
