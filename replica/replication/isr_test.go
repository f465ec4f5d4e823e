package replication

import (
	"testing"

	"odradek/core/metadata/record"
	"odradek/replica/shardtest"
)

// A restarted broker may have lost its disk, so fetches from its previous broker epoch do not
// count.
func TestOnlyTheCurrentBrokerEpochJoinsTheISR(t *testing.T) {
	shard := shardtest.New(t)
	m := &Manager{Context: shard.Context}
	shard.Apply(&record.RegisterBrokerRecord{BrokerID: 2, BrokerEpoch: 10})
	shard.Apply(&record.RegisterBrokerRecord{BrokerID: 2, BrokerEpoch: 20})
	if m.mayJoin(2, 10) {
		t.Error("the previous broker epoch may join the ISR")
	}
	if !m.mayJoin(2, 20) {
		t.Error("the current broker epoch may not join the ISR")
	}
}

func TestAFollowerNeedsNoBrokerEpochAtOldMetadataVersions(t *testing.T) {
	for level, want := range map[int16]bool{replicaEpochFrom - 1: true, replicaEpochFrom: false} {
		shard := shardtest.New(t)
		shard.Apply(&record.FeatureLevelRecord{Name: "metadata.version", Level: level},
			&record.RegisterBrokerRecord{BrokerID: 2, BrokerEpoch: 10})
		if got := (&Manager{Context: shard.Context}).mayJoin(2, -1); got != want {
			t.Errorf("metadata.version %d: may join is %v", level, got)
		}
	}
}
