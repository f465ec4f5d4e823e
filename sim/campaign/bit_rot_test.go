package campaign

import (
	"fmt"
	"strings"
	"testing"

	"odradek/internal/testing/suite"
	"odradek/sim"
	"odradek/sim/campaign/internal/shape"
	"odradek/sim/fault"
)

func TestClusterRunWithoutBitRot(t *testing.T) {
	suite.LongOnly(t)
	flips := func(seed uint64, faults fault.Set) bool {
		result := Do(sim.Config{Seed: seed, Nodes: 3, Workload: "replication", Faults: faults,
			Swarm: true})
		return strings.Contains(fmt.Sprintf("%+v", *result.Report), "bit flips")
	}
	for seed := range uint64(20) {
		if s := (shape.Shape{Seed: seed, Nodes: 3}); s.ClusterRot() == shape.NoRot ||
			!flips(seed, Everything()) {
			continue
		}
		if flips(seed, Everything().Without(fault.DiskBitRot)) {
			t.Errorf("seed %d flips bits although the fault is excluded", seed)
		}
		return
	}
	t.Error("no seed flips a bit")
}
