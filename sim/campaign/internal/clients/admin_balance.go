package clients

import (
	"slices"

	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/sim/campaign/internal/balance"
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
	goals := balance.Wishes{Replicas: 2 + int(op.Below(count-1)), Needed: op.OneIn(2)}
	drained := kafka.BrokerID(op.Below(2 * count))
	for _, n := range a.Run.Cluster.Brokers {
		if n.ID != drained {
			goals.Nodes = append(goals.Nodes, balance.Node{ID: n.ID, Rack: rackOf(a.Run, n.ID)})
		}
	}
	var partitions []balance.Partition
	for topic := range a.Run.NewestImage().Topics() {
		if known := a.Run.Ledger.ByID[topic.ID]; known == nil || known.Temporary {
			continue
		}
		for i, p := range topic.Partitions() {
			partitions = append(partitions,
				balance.Partition{Topic: topic.Name, Number: int32(i), Replicas: p.Replicas})
		}
	}
	moves := balance.Plan(partitions, goals)
	for i := range moves {
		a.checkAssignment(&moves[i], &goals)
	}
	for _, m := range moves[:min(reassignmentsMax, len(moves))] {
		target := a.Run.Ledger.Named(m.Topic)
		if leader := a.Client.Leader(t, target.Partition(m.Number)); leader != nil {
			var to []int32
			for _, id := range m.To {
				to = append(to, int32(id))
			}
			a.assign(t, op, leader, target, m.Number, to)
		}
	}
}

// checkAssignment checks that a planned assignment has the requested replica count and only
// permitted brokers. A drained broker keeps a replica that has nowhere to go.
func (a *admin) checkAssignment(m *balance.Move, goals *balance.Wishes) {
	want := max(len(m.Replicas), min(len(goals.Nodes), goals.Replicas))
	to := slices.Clone(m.To)
	slices.Sort(to)
	to = slices.Compact(to)
	for _, id := range to {
		isOpen := slices.ContainsFunc(goals.Nodes, func(n balance.Node) bool { return n.ID == id })
		if !isOpen && want <= len(goals.Nodes) {
			a.Fail("the plan assigns %s-%d to broker %d, which is being drained", m.Topic, m.Number, id)
		}
	}
	if len(to) != want {
		a.Fail("the plan assigns %s-%d to %v, want %d brokers", m.Topic, m.Number, m.To, want)
	}
}

// rackOf returns a broker's rack, or "" if it has none.
func rackOf(r *harness.Run, id kafka.BrokerID) string {
	if !r.Shape.Traits.HasRacks {
		return ""
	}
	return shape.RackOf(int(id))
}
