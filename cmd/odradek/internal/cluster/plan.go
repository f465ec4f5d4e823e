package cluster

import (
	"context"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/cmd/odradek/internal/cli/clierr"
	"odradek/cmd/odradek/internal/cli/safety"
	"odradek/controller/balance"
	"odradek/core/kafka"
	"odradek/internal/admin"
	"odradek/internal/base/units"
)

// clusterLayout is the state of the cluster from which a movePlan is computed.
type clusterLayout struct {
	metadata   kadm.Metadata
	registered []int32
	// reassigning has the controller's replica lists, by partition name. They override those in
	// metadata, which a broker may report from before the reassignment.
	reassigning map[string]admin.Reassignment
	sizes       replicaSizes
	// cordoned lists the brokers without a directory for new replicas. The controller rejects every
	// reassignment that names one, even for a replica that is already there.
	cordoned []int32
}

// movePlan is the set of reassignments that balance or drain proposes.
type movePlan struct {
	moves []balance.Move
	// resumed counts the moves that are in flight already.
	resumed int
	// reduced names the moves that lower the replication factor. leaderless names the partitions that
	// cannot move because they have no leader to replicate from.
	reduced, leaderless []string
}

func (o *reassignOptions) readLayout(ctx context.Context, client *kgo.Client, adm *kadm.Client) (
	l clusterLayout, err error) {
	// Read these first: one that completed after the metadata was read would leave its old and new
	// replicas in the plan.
	ongoing, err := admin.ListReassignments(ctx, client)
	if err != nil {
		return l, err
	}
	l.reassigning = map[string]admin.Reassignment{}
	for _, r := range ongoing {
		l.reassigning[fmt.Sprint(r.Topic, "-", r.Partition)] = r
	}
	if l.metadata, err = adm.Metadata(ctx); err != nil {
		return l, clierr.Wrap("fetch cluster metadata", err)
	}
	l.registered = admin.RegisteredBrokers(ctx, client).NodeIDs()
	l.sizes, l.cordoned, err = fetchSizes(ctx, client, o.drained)
	return l, err
}

// constraints returns the planner's goals and the brokers that may receive replicas.
func (o *reassignOptions) constraints(l *clusterLayout) (balance.Wishes, error) {
	constraints := balance.Wishes{Replicas: o.replicas, Needed: o.drained != kafka.NoBroker}
	if constraints.Needed && !slices.Contains(l.registered, int32(o.drained)) &&
		admin.HealthOf(&l.metadata).Brokers[int32(o.drained)] == nil {
		return constraints, &clierr.Error{Message: fmt.Sprintf("node %d is not in the cluster",
			o.drained),
			Hint: "`odradek cluster health` lists the nodes, including those that are down"}
	}
	for _, b := range l.metadata.Brokers {
		n := balance.Node{ID: kafka.BrokerID(b.NodeID)}
		if b.Rack != nil {
			n.Rack = *b.Rack
		}
		if n.ID != o.drained && !slices.Contains(l.cordoned, b.NodeID) {
			constraints.Nodes = append(constraints.Nodes, n)
		}
	}
	if len(constraints.Nodes) == 0 {
		failure := &clierr.Error{Message: "no other broker is available to host the replicas"}
		if len(l.cordoned) > 0 {
			failure.Hint = "`odradek log-dirs` shows the cordoned directories"
		}
		return constraints, failure
	}
	return constraints, nil
}

func (o *reassignOptions) plan(l *clusterLayout) (plan movePlan, err error) {
	constraints, err := o.constraints(l)
	if err != nil {
		return plan, err
	}
	partitions, targets := l.partitions(), map[string][]kafka.BrokerID{}
	if !constraints.Needed { // only a drain takes replicas off a cordoned broker
		partitions = slices.DeleteFunc(partitions, l.isPinned)
	}
	for _, m := range balance.Plan(partitions, constraints) {
		targets[fmt.Sprint(m.Topic, "-", m.Number)] = m.To
	}
	for _, p := range partitions {
		name, now := fmt.Sprint(p.Topic, "-", p.Number), l.metadata.Topics[p.Topic].Partitions[p.Number]
		to := targets[name]
		r, inFlight := l.reassigning[name]
		if inFlight {
			now.Replicas = r.Replicas
		}
		if inFlight && to == nil {
			to = p.Replicas // no new move is needed, but wait for the one in flight
		}
		switch {
		case to == nil, constraints.Needed && !slices.Contains(now.Replicas, int32(o.drained)):
		case now.Leader < 0:
			plan.leaderless = append(plan.leaderless, name)
		default:
			move := balance.Move{Partition: p, To: to}
			if inFlight {
				plan.resumed++
				move.Replicas = brokerIDs(r.Original())
			}
			plan.moves = append(plan.moves, move)
			if len(to) < len(p.Replicas) {
				plan.reduced = append(plan.reduced,
					fmt.Sprintf("%s (%d to %d)", name, len(p.Replicas), len(to)))
			}
		}
	}
	return plan, nil
}

func (l *clusterLayout) isPinned(p balance.Partition) bool {
	return slices.ContainsFunc(p.Replicas,
		func(id kafka.BrokerID) bool { return slices.Contains(l.cordoned, int32(id)) })
}

// explainCordons reports how each cordoned broker limits the plan.
func (o *reassignOptions) explainCordons(l *clusterLayout) {
	effect := "its partitions are not balanced"
	if o.drained != kafka.NoBroker {
		effect = "a partition that moves also leaves it"
	}
	for _, id := range l.cordoned {
		if id != int32(o.drained) {
			fmt.Fprintf(o.Console.Err, "note: broker %d is cordoned: it gets no replicas, and %s\n", id,
				effect)
		}
	}
}

// partitions returns the assignments that will result from the reassignments in flight.
func (l *clusterLayout) partitions() (all []balance.Partition) {
	for _, topic := range l.metadata.Topics.Sorted() {
		for _, p := range topic.Partitions.Sorted() {
			if r, inFlight := l.reassigning[fmt.Sprint(p.Topic, "-", p.Partition)]; inFlight {
				p.Replicas = r.Target()
			}
			all = append(all, balance.Partition{Topic: p.Topic, Number: p.Partition,
				Replicas: brokerIDs(p.Replicas), Bytes: l.sizes.largest(p.Topic, p.Partition)})
		}
	}
	return all
}

func brokerIDs(replicas []int32) (ids []kafka.BrokerID) {
	for _, id := range replicas {
		ids = append(ids, kafka.BrokerID(id))
	}
	return ids
}

// checkReplication warns if the plan lowers a replication factor. With --execute, that is an error
// unless --allow-fewer-replicas is set.
func (o *reassignOptions) checkReplication(plan *movePlan) error {
	if len(plan.reduced) == 0 {
		return nil
	}
	message := fmt.Sprintf("too few brokers are available, so this lowers the replication factor "+
		"of %s: %s", units.Plural(int64(len(plan.reduced)), "partition"), abbreviate(plan.reduced))
	hint := "add or restart a broker first, or check min.insync.replicas and pass " +
		"--allow-fewer-replicas"
	if !o.guard.DryRun() && !o.allowFewer {
		return &clierr.Error{Message: "nothing was moved: " + message, Hint: hint}
	}
	fmt.Fprintf(o.Console.Err, "warning: %s\n", message)
	if !o.allowFewer {
		fmt.Fprintf(o.Console.Err, "hint: %s\n", hint)
	}
	return nil
}

func (p *movePlan) impact() safety.Impact {
	deleted := int64(0)
	for _, m := range p.moves {
		for _, id := range m.Replicas {
			if !slices.Contains(m.To, id) {
				deleted++
			}
		}
	}
	effect := "reassign " + units.Plural(int64(len(p.moves)), "partition")
	if deleted > 0 {
		effect += ", and then delete " + units.Plural(deleted, "old replica")
	}
	return safety.Impact{Effects: []string{effect}}
}

// outdated reports whether, since the plan was computed, a target broker has stopped or a partition
// has been recreated or reassigned elsewhere.
func (p *movePlan) outdated(then, now *kadm.Metadata) bool {
	stopped := func(id kafka.BrokerID) bool {
		return slices.Contains(then.Brokers.NodeIDs(), int32(id)) &&
			!slices.Contains(now.Brokers.NodeIDs(), int32(id))
	}
	return slices.ContainsFunc(p.moves, func(m balance.Move) bool {
		before, after := then.Topics[m.Topic], now.Topics[m.Topic]
		replicas := joinIDs(after.Partitions[m.Number].Replicas)
		return before.ID != after.ID || slices.ContainsFunc(m.To, stopped) ||
			replicas != joinIDs(before.Partitions[m.Number].Replicas) && replicas != joinIDs(m.To)
	})
}

// incomplete returns an error if some partitions cannot move.
func (p *movePlan) incomplete() error {
	if len(p.leaderless) == 0 {
		return nil
	}
	return &clierr.Error{Message: fmt.Sprintf("cannot move %s without a leader: %s",
		units.Plural(int64(len(p.leaderless)), "partition"), abbreviate(p.leaderless)),
		Hint: "restart a broker that has the records; if they are permanently lost, " +
			"run an unclean leader election or delete the topic"}
}
