package page

import (
	"testing"

	"odradek/core/kafka"
	"odradek/dev/testkit/suite"
	"odradek/sim"
	"odradek/sim/campaign"
	"odradek/sim/story"
	"odradek/sim/trace"
)

func TestSamplingObservesWithoutChangingTheRun(t *testing.T) {
	suite.LongOnly(t)
	kinds := map[story.StepKind]int{}
	for _, c := range []sim.Config{
		{Seed: 4, Nodes: 3, Workload: campaign.Failover},
		{Seed: 1, Nodes: 3, Workload: campaign.Disks},
		{Seed: 1, Nodes: 1},
	} {
		c.Faults, c.Swarm = campaign.Everything(), true
		plain := campaign.Do(c).Report
		c.Record = true
		recorded := campaign.Do(c).Report
		if plain.Hash != recorded.Hash || plain.Recording != nil {
			t.Errorf("seed %d: hash %s, but %s when recorded", c.Seed, plain.Hash, recorded.Hash)
		}
		for _, h := range recorded.Recording.Partitions.Histories {
			for _, step := range story.Steps(h) {
				kinds[step.Kind]++
				if r := step.Replica; step.Text == "" || r != nil && !epochsCoverLog(r) {
					t.Fatalf("seed %d, %s-%d: %q: %+v", c.Seed, h.Topic, h.Partition, step.Text, r)
				}
			}
		}
	}
	if kinds[story.StepElection] == 0 || kinds[story.StepTruncation] == 0 {
		t.Errorf("steps by kind: %v", kinds)
	}
}

func epochsCoverLog(r *trace.ReplicaState) bool {
	if len(r.Epochs) == 0 {
		return r.LogStartOffset >= r.LogEndOffset
	}
	return r.Epochs[0].Offset == r.LogStartOffset && r.Epochs[len(r.Epochs)-1].Offset < r.LogEndOffset
}

func TestRecreatedTopicHasItsOwnName(t *testing.T) {
	var recorded trace.Partitions
	for id := range byte(2) {
		recorded.Assign(0, kafka.TopicPartition{Topic: kafka.TopicID{id}}, "a", trace.Assignment{})
	}
	got := newPartitions(&recorded, nil, &interned{index: map[string]int{}})
	if got[0].Name != "a-0" || got[1].Name != "a-0~2" {
		t.Errorf("names %s and %s", got[0].Name, got[1].Name)
	}
}
