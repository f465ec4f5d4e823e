package checks

import (
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/invariants"
)

// CompareReplicas waits for all replicas to catch up, and then compares the compacted ones.
func CompareReplicas(r *harness.Run, c *invariants.Checker) {
	r.AwaitReplicas()
	if r.World.Failure() == nil {
		c.CompareReplicas()
	}
}
