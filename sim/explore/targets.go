package explore

import "odradek/sim/campaign"

// Target is a kind of run to explore.
type Target struct {
	Workload string
	Nodes    int
}

// DefaultTargets returns each workload on the numbers of nodes that it is meant for.
func DefaultTargets() (all []Target) {
	for _, workload := range campaign.Workloads() {
		sizes := []int{1, 3}
		switch workload {
		case campaign.Mixed:
			sizes = []int{1, 3, 5}
		case campaign.Replication:
			sizes = []int{3, 5}
		case campaign.Failover, campaign.LostWrites:
			sizes = []int{3}
		case campaign.Healing:
			sizes = []int{5}
		case campaign.Model:
			sizes = []int{1}
		}
		for _, nodes := range sizes {
			all = append(all, Target{workload, nodes})
		}
	}
	return all
}
