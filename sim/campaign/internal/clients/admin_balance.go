package clients

import (
	"slices"

	"odradek/core/kafka"
	"odradek/core/placement"
	"odradek/core/task"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/shape"
	"odradek/sim/chance"
)

// reassignmentsMax limits the reassignments executed per plan. The next plan starts from their
// result.
const reassignmentsMax = 3

// balance spreads partitions over the brokers as `odradek cluster balance` does, or drains one
// broker.
func (a *admin) balance(t *task.Task, op *chance.Stream) {
	count := uint64(a.Run.Shape.Nodes)
	options := placement.Options{Scope: placement.Balance, ReplicasMin: 2 + int(op.Below(count-1))}
	if op.OneIn(2) {
		options.Scope = placement.Replace
	}
	cluster := a.describeCluster(kafka.BrokerID(op.Below(2 * count)))
	moves := placement.Plan(cluster, options).Moves
	slices.SortFunc(moves, func(a, b placement.Move) int { return a.Partition - b.Partition })
	for _, m := range moves {
		a.checkAssignment(&cluster, m, options.ReplicasMin)
	}
	for _, m := range moves[:min(reassignmentsMax, len(moves))] {
		p := cluster.Partitions[m.Partition]
		target := a.Run.Ledger.Named(p.Topic)
		if leader := a.Client.Leader(t, target.Partition(p.Number)); leader != nil {
			var to []int32
			for _, id := range m.To {
				to = append(to, int32(id))
			}
			a.assign(t, op, leader, target, p.Number, to)
		}
	}
}

// describeCluster returns the input of a plan, without the drained broker and temporary topics.
func (a *admin) describeCluster(drained kafka.BrokerID) placement.Cluster {
	var cluster placement.Cluster
	for _, n := range a.Run.Cluster.Brokers {
		if n.ID != drained {
			cluster.Brokers = append(cluster.Brokers, placement.Broker{ID: n.ID, Rack: rackOf(a.Run, n.ID)})
		}
	}
	for topic := range a.Run.NewestImage().Topics() {
		if known := a.Run.Ledger.ByID[topic.ID]; known == nil || known.Temporary {
			continue
		}
		for i, p := range topic.Partitions() {
			cluster.Partitions = append(cluster.Partitions,
				placement.Partition{Topic: topic.Name, Number: int32(i), Replicas: p.Replicas})
		}
	}
	return cluster
}

// checkAssignment checks that a planned assignment has the requested replica count and only
// permitted brokers. A drained broker keeps a replica that has nowhere to go.
func (a *admin) checkAssignment(cluster *placement.Cluster, m placement.Move, replicasMin int) {
	p := cluster.Partitions[m.Partition]
	want := max(len(p.Replicas), min(len(cluster.Brokers), replicasMin))
	to := slices.Clone(m.To)
	slices.Sort(to)
	to = slices.Compact(to)
	for _, id := range to {
		isOpen := slices.ContainsFunc(cluster.Brokers, func(b placement.Broker) bool {
			return b.ID == id
		})
		if !isOpen && want <= len(cluster.Brokers) {
			a.Fail("the plan assigns %s-%d to broker %d, which is being drained", p.Topic, p.Number, id)
		}
	}
	if len(to) != want {
		a.Fail("the plan assigns %s-%d to %v, want %d brokers", p.Topic, p.Number, m.To, want)
	}
}

// rackOf returns a broker's rack, or "" if it has none.
func rackOf(r *harness.Run, id kafka.BrokerID) string {
	if !r.Shape.Traits.HasRacks {
		return ""
	}
	return shape.RackOf(int(id))
}
