package story

import (
	"strings"
	"testing"

	"odradek/core/kafka"
	"odradek/sim/trace"
)

func TestStepsExplainAFailover(t *testing.T) {
	var p trace.Partitions
	var id kafka.TopicPartition
	both := []kafka.BrokerID{1, 2}
	observe := func(broker, leader kafka.BrokerID, end kafka.Offset) {
		p.Observe(0, id, broker, trace.ReplicaPosition{Leader: leader, LogEndOffset: end,
			LeaderEpoch: kafka.LeaderEpoch(leader - 1)},
			func() []trace.EpochStart { return []trace.EpochStart{{}} })
	}
	p.Assign(0, id, "a", trace.Assignment{Leader: 1, Replicas: both, ISR: both})
	observe(1, 1, 3)
	observe(2, 1, 3)
	observe(1, 1, 6)
	p.SetStatus(0, 1, trace.ReplicaOpen, trace.ReplicaDown)
	p.Assign(0, id, "a", trace.Assignment{Leader: 2, LeaderEpoch: 1, PartitionEpoch: 1,
		Replicas: both, ISR: both[1:]})
	observe(2, 2, 3)
	observe(1, 2, 5)
	observe(1, 2, 3)
	p.DeleteMissing(0, 1, func(kafka.TopicPartition) bool { return false })

	steps := Steps(p.Histories[0])[3:]
	for i, want := range []struct {
		kind      StepKind
		text, why string
	}{
		{StepChange, "broker-1 appends offsets 3–5 in epoch 0.", "high watermark"},
		{StepChange, "The leader, broker-1, goes down.", "controller"},
		{StepElection, "The controller elects broker-2 as leader in epoch 1. The ISR loses broker-1.",
			"broker-1, is down. The new leader comes from the ISR"},
		{StepChange, "broker-2 starts to lead in epoch 1.", "epoch"},
		{StepLoss, "broker-1 reopens its log without offset 5. broker-1 follows broker-2 in epoch 1.",
			"not been flushed"},
		{StepTruncation, "broker-1 truncates its log to offset 3, removing offsets 3–4.",
			"nothing from that epoch at offset 3"},
		{StepChange, "The topic is deleted.", "removes"},
	} {
		got := steps[i]
		if got.Kind != want.kind || got.Text != want.text || !strings.Contains(got.Why, want.why) {
			t.Errorf("got %+v, want %+v", got, want)
		}
	}
}
