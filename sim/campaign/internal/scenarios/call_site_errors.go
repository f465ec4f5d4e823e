package scenarios

import (
	"odradek/core/env"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/chance"
)

// FailCallSites subjects the disks of one node to disk.error-at-call-site, if the run enables it.
// The other nodes keep the cluster available, so the node has to catch up after each restart.
func FailCallSites(r *harness.Run) {
	draw := chance.New(r.Shape.Seed, "call sites")
	victim := r.Cluster.All[draw.Below(uint64(len(r.Cluster.All)))]
	r.OnBoot(func(n *harness.Node, _ *env.World) {
		if n == victim {
			for _, d := range n.Disks() {
				d.FailAtCallSites()
			}
		}
	})
}
