package campaign

import (
	"odradek/sim"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/chance"
	"odradek/sim/fault"
	"odradek/sim/internal/crashimage"
)

// baseWorkload returns the workload that determines a run's clients and faults.
func baseWorkload(c sim.Config) string {
	if c.Workload != CrashImages {
		return c.Workload
	}
	bases := []string{Mixed, Mixed, Transactions, Transactions, Disks, Disks, Tiered}
	if c.Nodes > 1 {
		bases = append(bases, Replication, Replication, Replication)
	}
	draw := chance.New(c.Seed, "workload of crash images")
	return bases[draw.Below(uint64(len(bases)))]
}

// takeCrashImages enables crash images on all nodes of a run.
func (r *Run) takeCrashImages(workload string, disabled fault.Set) *crashimage.Checker {
	h := r.harness
	density := crashimage.Sparse
	if workload == CrashImages {
		density = crashimage.Dense
	}
	images := crashimage.New(h.World, h.Shape.Seed, density)
	// In a run of CrashImages without any faults, the images are all that is asked for.
	if workload != CrashImages || disabled != Everything() {
		images.Disabled = disabled
	}
	if r.tiered != nil {
		images.CheckBucket = r.tiered.CheckOffloaded
	}
	images.Skips = func(machine *sim.Node) bool {
		return h.Cluster.Any(func(n *harness.Node) bool {
			return n.Node.Node == machine && n.HaltCauses.Misconfigured
		})
	}
	for _, n := range h.Cluster.All {
		n.CrashImages = images
	}
	return images
}
