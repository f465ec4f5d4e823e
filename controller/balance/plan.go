package balance

import (
	"cmp"
	"slices"

	"odradek/core/kafka"
)

// Node is a broker that can hold replicas.
type Node struct {
	ID   kafka.BrokerID
	Rack string
}

// Partition is a partition's current assignment. The first replica is the preferred leader.
type Partition struct {
	Topic    string
	Number   int32
	Replicas []kafka.BrokerID
	// Bytes is the amount of data that a new replica must fetch.
	Bytes int64
}

// Wishes describes the goal of a plan.
type Wishes struct {
	// Nodes are the brokers that may hold replicas. Replicas on other brokers are moved away.
	Nodes []Node
	// Replicas is the minimum replication factor, capped at the number of nodes.
	Replicas int
	// Needed restricts the plan to necessary moves, without rebalancing.
	Needed bool
}

// Move is the reassignment of one partition.
type Move struct {
	Partition
	To []kafka.BrokerID
}

// New returns the nodes that gain a replica.
func (m *Move) New() []kafka.BrokerID {
	return slices.DeleteFunc(slices.Clone(m.To),
		func(id kafka.BrokerID) bool { return slices.Contains(m.Replicas, id) })
}

// planner counts the replicas and preferred leaders on each node.
type planner struct {
	nodes                     []Node
	replicaCount, leaderCount map[kafka.BrokerID]int
	moves                     []Move
}

// Plan returns the reassignments, in the order of partitions.
func Plan(partitions []Partition, w Wishes) []Move {
	if len(w.Nodes) == 0 {
		return nil
	}
	p := &planner{nodes: w.Nodes, replicaCount: map[kafka.BrokerID]int{},
		leaderCount: map[kafka.BrokerID]int{}}
	for _, one := range partitions {
		stays := slices.DeleteFunc(slices.Clone(one.Replicas),
			func(id kafka.BrokerID) bool { return p.node(id) == nil })
		for _, id := range stays {
			p.replicaCount[id]++
		}
		p.moves = append(p.moves, Move{one, stays})
	}
	for i := range p.moves {
		p.fill(&p.moves[i], max(w.Replicas, len(p.moves[i].Replicas)))
	}
	if !w.Needed {
		p.balanceReplicas()
	}
	p.spreadLeaders(w.Needed)
	return slices.DeleteFunc(p.moves, func(m Move) bool { return slices.Equal(m.To, m.Replicas) })
}

func (p *planner) node(id kafka.BrokerID) *Node {
	at := slices.IndexFunc(p.nodes, func(n Node) bool { return n.ID == id })
	if at < 0 {
		return nil
	}
	return &p.nodes[at]
}

// fill adds replicas until the partition has count replicas or every node has one.
func (p *planner) fill(m *Move, count int) {
	for len(m.To) < min(count, len(p.nodes)) {
		best := slices.MinFunc(p.nodes, func(a, b Node) int {
			return cmp.Or(cmp.Compare(p.cost(m, a, kafka.NoBroker), p.cost(m, b, kafka.NoBroker)),
				cmp.Compare(p.replicaCount[a.ID], p.replicaCount[b.ID]), cmp.Compare(a.ID, b.ID))
		})
		m.To = append(m.To, best.ID)
		p.replicaCount[best.ID]++
	}
}

// cost rates placing a replica of m's partition on n: 2 if n already has one, 1 if n's rack has
// one, and otherwise 0. replaced is the node that would give up its replica, or NoBroker. That
// replica is ignored when comparing racks.
func (p *planner) cost(m *Move, n Node, replaced kafka.BrokerID) int {
	cost := 0
	for _, id := range m.To {
		switch {
		case id == n.ID:
			return 2
		case id != replaced && n.Rack != "" && p.node(id).Rack == n.Rack:
			cost = 1
		}
	}
	return cost
}

// balanceReplicas moves replicas to less loaded nodes until the counts differ by at most one, as
// far as racks allow. Small partitions move first. It terminates because each move reduces the sum
// of the squared counts.
func (p *planner) balanceReplicas() {
	order := make([]*Move, len(p.moves))
	for i := range p.moves {
		order[i] = &p.moves[i]
	}
	slices.SortStableFunc(order, func(a, b *Move) int { return cmp.Compare(a.Bytes, b.Bytes) })
	for moved := true; moved; {
		moved = false
		for _, m := range order {
			for i, from := range m.To {
				if to := p.lessLoadedNode(m, from); to != kafka.NoBroker {
					m.To[i], moved = to, true
					p.replicaCount[from]--
					p.replicaCount[to]++
				}
			}
		}
	}
}

// lessLoadedNode returns the least loaded node that can take over the replica on from, or NoBroker
// if no move improves the balance.
func (p *planner) lessLoadedNode(m *Move, from kafka.BrokerID) kafka.BrokerID {
	best, costMax := kafka.NoBroker, p.cost(m, Node{ID: kafka.NoBroker, Rack: p.node(from).Rack}, from)
	for _, n := range p.nodes {
		if p.replicaCount[from]-p.replicaCount[n.ID] >= 2 && p.cost(m, n, from) <= costMax &&
			(best == kafka.NoBroker || p.replicaCount[n.ID] < p.replicaCount[best]) {
			best = n.ID
		}
	}
	return best
}

// spreadLeaders reorders replicas to balance the preferred leaders across nodes. If needed is set,
// it reorders only partitions that the plan already changes.
func (p *planner) spreadLeaders(needed bool) {
	for i := range p.moves {
		p.leaderCount[p.moves[i].To[0]]++
	}
	for moved := true; moved; {
		moved = false
		for i := range p.moves {
			m := &p.moves[i]
			if needed && slices.Equal(m.To, m.Replicas) {
				continue
			}
			first := m.To[0]
			for j, other := range m.To {
				if p.leaderCount[first]-p.leaderCount[other] >= 2 {
					m.To[0], m.To[j], moved = other, first, true
					p.leaderCount[first]--
					p.leaderCount[other]++
					break
				}
			}
		}
	}
}
