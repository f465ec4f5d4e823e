package admin

import (
	"slices"

	"odradek/controller/balance"
	"odradek/core/kafka"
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
func (d *admin) balance(t *task.Task, op *chance.Stream) {
	count := uint64(d.Run.Shape.Nodes)
	wishes := balance.Wishes{Replicas: 2 + int(op.Below(count-1)), Needed: op.OneIn(2)}
	drained := kafka.BrokerID(op.Below(2 * count))
	for _, n := range d.Run.Cluster.Brokers {
		if n.ID != drained {
			wishes.Nodes = append(wishes.Nodes, balance.Node{ID: n.ID, Rack: rackOf(d.Run, n.ID)})
		}
	}
	var partitions []balance.Partition
	for topic := range d.Run.NewestImage().Topics() {
		if known := d.Run.Ledger.ByID[topic.ID]; known == nil || known.Temporary {
			continue
		}
		for i, p := range topic.Partitions() {
			partitions = append(partitions,
				balance.Partition{Topic: topic.Name, Number: int32(i), Replicas: p.Replicas})
		}
	}
	moves := balance.Plan(partitions, wishes)
	for i := range moves {
		d.checkAssignment(&moves[i], &wishes)
	}
	for _, m := range moves[:min(reassignmentsMax, len(moves))] {
		target := d.Run.Ledger.Named(m.Topic)
		if leader := d.Client.Leader(t, target.Partition(m.Number)); leader != nil {
			var to []int32
			for _, id := range m.To {
				to = append(to, int32(id))
			}
			d.assign(t, op, leader, target, m.Number, to)
		}
	}
}

// checkAssignment checks that a planned assignment has the requested replica count and only
// permitted brokers.
func (d *admin) checkAssignment(m *balance.Move, wishes *balance.Wishes) {
	want := min(len(wishes.Nodes), max(wishes.Replicas, len(m.Replicas)))
	to := slices.Clone(m.To)
	slices.Sort(to)
	to = slices.Compact(to)
	for _, id := range to {
		if !slices.ContainsFunc(wishes.Nodes, func(n balance.Node) bool { return n.ID == id }) {
			d.Fail("the plan assigns %s-%d to broker %d, which is being drained", m.Topic, m.Number, id)
		}
	}
	if len(to) != want {
		d.Fail("the plan assigns %s-%d to %v, want %d brokers", m.Topic, m.Number, m.To, want)
	}
}

// rackOf is the rack of a broker, "" if it is in none.
func rackOf(r *harness.Run, id kafka.BrokerID) string {
	if !r.Shape.Traits.HasRacks {
		return ""
	}
	return shape.RackOf(int(id))
}
