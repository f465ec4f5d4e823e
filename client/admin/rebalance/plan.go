package rebalance

import (
	"errors"
	"fmt"
	"slices"

	"odradek/client/admin"
	"odradek/core/kafka"
	"odradek/core/placement"
)

// negligibleBytes is a deviation from the mean that is not worth a move.
const negligibleBytes = 1 << 20

// The errors of Layout.Plan.
var (
	ErrUnknownBroker = errors.New("the drained node is not in the cluster")
	ErrNoBroker      = errors.New("no other broker is available to host the replicas")
)

// Goal is the purpose of a plan.
type Goal struct {
	// Drained is the broker to drain, or NoBroker to balance the cluster.
	Drained kafka.BrokerID
	// ReplicasMin raises the replication factor, as far as there are brokers.
	ReplicasMin int
}

func (g Goal) isDrain() bool { return g.Drained != kafka.NoBroker }

// Plan is the reassignments that reach a goal.
type Plan struct {
	// Moves is sorted by topic and partition.
	Moves []Move
	// Brokers counts the reassignments in flight as completed, also before the plan.
	Brokers []placement.BrokerChange
	// Notes explain how operators' decisions limit the plan. Obstacles are goals that it misses.
	Notes     []string
	Obstacles []admin.Problem
	// Risks are consequences that the user may not expect. Each summary completes "this will".
	Risks []admin.Problem
	// Reduced describes the moves that lower the replication factor, which need the user's consent.
	Reduced []string
	// Leaderless and Unplaced name the partitions that need a new replica, but have no leader to
	// replicate from, or fit on no broker.
	Leaderless, Unplaced []string
	// Hidden has the replicas that a drain leaves behind. For a balance, they are an obstacle.
	Hidden Hidden
}

// planner computes one plan.
type planner struct {
	*Layout
	Goal
	input placement.Cluster
	// index has each broker's position in input.Brokers and plan.Brokers.
	index          map[int32]int
	open, cordoned []int32
	plan           Plan
}

// Plan computes the moves for a goal. After ErrNoBroker, the result has only Notes.
func (l *Layout) Plan(goal Goal) (*Plan, error) {
	p := &planner{Layout: l, Goal: goal, index: map[int32]int{}, cordoned: l.dirs.CordonedBrokers()}
	p.describeBrokers()
	if _, known := p.index[int32(goal.Drained)]; goal.isDrain() && !known {
		return nil, ErrUnknownBroker
	}
	p.noteRestrictions()
	if len(p.open) == 0 {
		return &p.plan, ErrNoBroker
	}
	p.describePartitions()
	result := placement.Plan(p.input, p.options(l.Limits))
	p.plan.Brokers = result.Brokers
	proposed := map[int]placement.Move{}
	for _, m := range result.Moves {
		proposed[m.Partition] = m
	}
	for i, one := range p.input.Partitions {
		if id := idOf(one.Topic, one.Number); p.selects(id) {
			p.add(id, proposed[i])
		}
	}
	p.explain(result)
	p.reportHidden()
	p.warnOfStoppedBrokers()
	p.warnOfFewerRacks()
	return &p.plan, nil
}

func (p *planner) options(limits Limits) placement.Options {
	o := placement.Options{Scope: placement.Balance, ReplicasMin: p.ReplicasMin,
		HighPercent: limits.High, LowPercent: limits.Low, NegligibleBytes: negligibleBytes}
	if p.isDrain() {
		o.Scope = placement.Replace
	}
	return o
}

// add completes the planner's proposal for a partition, which is zero if there is none.
func (p *planner) add(id admin.PartitionID, proposal placement.Move) {
	basis := p.target(id)
	ongoing, inFlight := p.reassigning[id]
	if p.partition(id).Leader < 0 {
		if inFlight || p.needsReplica(basis) {
			p.plan.Leaderless = append(p.plan.Leaderless, nameOf(id))
		}
		return
	}
	m := Move{PartitionID: id, From: basis, To: basis, Reason: Resumed, basis: basis,
		topicID: p.Metadata.Topics[id.Topic].ID, drains: p.isDrain()}
	if proposal.To != nil {
		m.To = convert[int32](proposal.To)
		m.Reason = proposal.Reason
		m.dirs = p.plannedDirs(id, proposal)
	}
	switch {
	case !p.needsReplica(m.To):
	case len(admin.Without(p.open, m.To)) > 0:
		p.plan.Unplaced = append(p.plan.Unplaced, nameOf(id))
	default:
		p.reduce(&m)
	}
	if inFlight {
		m.From = ongoing.Original()
		own := ongoing.HealingMove(p.Healing)
		m.Inherited = ongoing.IsOperators(p.Healing)
		if own != nil && m.isStarted() {
			m.ByHealer = true
			m.Reason = own.Reason
		}
	}
	if inFlight || !m.isStarted() {
		p.plan.Moves = append(p.plan.Moves, m)
	}
}

func (p *planner) needsReplica(replicas []int32) bool {
	canGrow := len(replicas) < p.ReplicasMin && len(admin.Without(p.open, replicas)) > 0
	return canGrow || slices.ContainsFunc(replicas, p.isLeaving)
}

func (p *planner) isLeaving(broker int32) bool {
	return p.input.Brokers[p.index[broker]].Role == placement.Leaving
}

// reduce drops the replicas that no broker can take over, which the planner never does. It also
// drops those that are down, because such a reassignment waits for all remaining replicas.
func (p *planner) reduce(m *Move) {
	after := func(broker int32) *placement.Load { return &p.plan.Brokers[p.index[broker]].After }
	var kept []int32
	for _, broker := range m.To {
		if !p.isLeaving(broker) && !p.isDown(broker) {
			kept = append(kept, broker)
			continue
		}
		after(broker).Replicas--
		after(broker).Bytes -= p.Sizes[m.PartitionID].largest
		after(broker).DiskPercent = -1
	}
	after(m.To[0]).Leaders--
	after(kept[0]).Leaders++
	m.To = kept
	m.Reason = placement.ForReplication
	if len(kept) < len(m.basis) {
		p.plan.Reduced = append(p.plan.Reduced,
			fmt.Sprintf("%s (%d to %d)", nameOf(m.PartitionID), len(m.basis), len(kept)))
	}
}

// IsOutdated reports whether, since the plan was computed, a target broker has stopped, a
// partition has been recreated or reassigned elsewhere, or either has been excluded.
func (p *Plan) IsOutdated(now Assignments) bool {
	return slices.ContainsFunc(p.Moves, func(m Move) bool { return m.isOutdated(now) })
}
