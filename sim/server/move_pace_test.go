package server_test

import (
	"fmt"
	"testing"
	"time"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/protocol/healing/healingconfig"
	"odradek/dev/testkit/suite"
)

// Nothing else wakes the new replica's fetch, which could wait for replica.fetch.wait.max.ms.
func TestAMoveOfAnIdlePartitionHasNoBursts(t *testing.T) {
	suite.LongOnly(t)
	const rate, samplesPerSecond = 20_000, 10
	s := startReplicaSet(t, nil, []kafka.BrokerID{4},
		config.Entry{Name: config.MinInsyncReplicas, Value: "1"},
		config.Entry{Name: healingconfig.Delay, Value: "1000"},
		config.Entry{Name: healingconfig.Interval, Value: "500"},
		config.Entry{Name: healingconfig.Rate, Value: fmt.Sprint(rate)})
	s.assignTo(s.first, s.second)
	for s.first.Replica("orders", 0).Log.SizeBytes() < 3*rate {
		s.commit()
	}
	copied := func() int64 {
		if r := s.third.Replica("orders", 0); r != nil {
			return r.Log.SizeBytes()
		}
		return 0
	}

	s.second.Kill()
	s.world.RunWhile(s.world.Now().Plus(time.Minute), func() bool { return copied() < rate/2 })
	for sample := range 2 * samplesPerSecond {
		before := copied()
		s.world.RunFor(time.Second / samplesPerSecond)
		if got := (copied() - before) * samplesPerSecond; got < rate*3/4 || got > rate*5/4 {
			t.Fatalf("sample %d has %d bytes/s, want about %d", sample, got, rate)
		}
	}
	s.world.RunFor(3 * time.Second)
	s.expect(s.first, 2)
}
