package invariants

import (
	"runtime"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/dev/testkit/suite"
)

func liveHeap() int64 {
	runtime.GC()
	runtime.GC() // the second cycle empties the pools
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return int64(stats.HeapAlloc)
}

// churn creates, fills and deletes a topic, and crashes a node, once per round.
func (c *cluster) churn(rounds int) {
	for round := range rounds {
		c.admin(createTopic("orders", 1, 2, 3))
		request := c.produce(c.id("orders"), -1, 20_000)
		for range 50 {
			c.send(c.node(1), request, func(kmsg.Response) {})
			c.run(20 * time.Millisecond)
		}
		if end := c.commit("orders"); end != 50 {
			c.t.Fatalf("%d records were written, want 50", end)
		}
		c.admin(deleteTopic("orders"))
		if round%2 == 0 {
			c.steps(c.node(1).Kill, c.node(1).Start)
		} else {
			c.steps(c.node(2).PowerLoss, c.node(2).Start)
		}
	}
}

// The memory of the world and the Checker does not grow with crashes, connections or deleted data.
func TestMemoryStaysFlat(t *testing.T) {
	suite.LongOnly(t)
	c := newCluster(t, 1, 3, "flush.policy=background")
	c.churn(20)
	before := liveHeap()
	c.churn(40)
	const limit = 12 << 20 // a tenth of what the replicas have written and deleted
	if grown := liveHeap() - before; grown > limit {
		t.Errorf("the heap grew by %d KiB", grown>>10)
	}
}
