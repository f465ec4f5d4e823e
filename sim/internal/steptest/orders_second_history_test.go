package steptest

import (
	"errors"
	"fmt"
	"testing"

	"odradek/broker"
	"odradek/dev/testkit/enumerate"
	"odradek/dev/testkit/suite"
	"odradek/sim/cluster"
)

// Two voters lose their disks and found a second metadata history. Whether its log is shorter or
// longer than the first one's, the third voter stops without applying any of it.
//
//soak:exhaustive
func TestSecondHistories(t *testing.T) {
	enumerate.Run(t, enumerate.Bounds{Depth: suite.Size(1, 0)}, func(testCase *enumerate.Case) {
		restarts := testCase.Any("voter 3 keeps running", "voter 3 restarts") == 1
		topics := testCase.Pick(16, 16, func(i int) string { return fmt.Sprint(i, " topics") })
		c := newOrderCluster(testCase, clusterScenario{layout: staticVoters})
		c.commands("wait, isolate 3, kill 1 2, wipe 1 2")
		c.cluster.WaiveMetadataHistory()
		cluster.FormatDisk(c.nodes[0])
		cluster.FormatDisk(c.nodes[1])
		c.commands("start 1 2")
		c.await("the second cluster", func() bool { return c.nodes[0].Shards() != nil })
		for range topics {
			c.create()
		}
		if restarts {
			c.commands("kill 3, start 3")
		}
		c.commands("heal")
		survivor := c.nodes[2]
		c.await("the exit of voter 3", func() bool {
			shard := survivor.Shard(0)
			return !survivor.Up() || (shard != nil && shard.Metadata().TopicCount() > 0)
		})
		if !errors.Is(survivor.LastWord(), broker.ErrMetadataHistory) {
			testCase.Fatalf("voter 3 has not rejected the second history: %v", survivor.LastWord())
		}
	})
}
