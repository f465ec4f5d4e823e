package cluster

import (
	"context"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/cmd/odradek/internal/clierr"
	"odradek/controller/balance"
	"odradek/core/kafka"
	"odradek/internal/admin"
	"odradek/internal/units"
)

// clusterLayout is the input of a plan.
type clusterLayout struct {
	metadata    kadm.Metadata
	registered  []int32
	reassigning kadm.ListPartitionReassignmentsResponses
	sizes       replicaSizes
}

// movePlan is what balance or drain would do.
type movePlan struct {
	moves []balance.Move
	// resumed counts the moves that are in flight already.
	resumed int
	// reduced names the moves that lower the replication factor. leaderless names the partitions
	// that should move and cannot, since there is no leader to replicate from.
	reduced, leaderless []string
}

func (o *clusterMove) readLayout(ctx context.Context, client *kgo.Client, adm *kadm.Client) (
	l clusterLayout, err error) {
	if l.metadata, err = adm.Metadata(ctx); err != nil {
		return l, clierr.Wrap("ask for the cluster", err)
	}
	l.registered = admin.RegisteredBrokers(ctx, client).NodeIDs()
	l.reassigning, err = adm.ListPartitionReassignments(ctx, l.metadata.Topics.TopicsSet())
	if err != nil {
		return l, clierr.Wrap("list reassignments", err)
	}
	l.sizes, err = sizesOf(ctx, adm, o.leaves)
	return l, err
}

// wishes are the brokers that may receive replicas.
func (o *clusterMove) wishes(l *clusterLayout) (balance.Wishes, error) {
	wishes := balance.Wishes{Replicas: o.replicas, Needed: o.leaves != kafka.NoBroker}
	if wishes.Needed && !slices.Contains(l.registered, int32(o.leaves)) &&
		admin.HealthOf(&l.metadata).Brokers[int32(o.leaves)] == nil {
		return wishes, &clierr.Error{Message: fmt.Sprintf("node %d is not there", o.leaves),
			Hint: "`odradek cluster health` shows the nodes, and what those have that are down"}
	}
	for _, b := range l.metadata.Brokers {
		n := balance.Node{ID: kafka.BrokerID(b.NodeID)}
		if b.Rack != nil {
			n.Rack = *b.Rack
		}
		if n.ID != o.leaves {
			wishes.Nodes = append(wishes.Nodes, n)
		}
	}
	if len(wishes.Nodes) == 0 {
		return wishes, &clierr.Error{Message: "there is no other node that could take over"}
	}
	return wishes, nil
}

func (o *clusterMove) plan(l *clusterLayout) (plan movePlan, err error) {
	wishes, err := o.wishes(l)
	if err != nil {
		return plan, err
	}
	partitions, targets := l.partitions(), map[string][]kafka.BrokerID{}
	for _, m := range balance.Plan(partitions, wishes) {
		targets[fmt.Sprint(m.Topic, "-", m.Number)] = m.To
	}
	for _, p := range partitions {
		name, now := fmt.Sprint(p.Topic, "-", p.Number), l.metadata.Topics[p.Topic].Partitions[p.Number]
		to := targets[name]
		if _, inFlight := l.reassigning[p.Topic][p.Number]; inFlight && to == nil {
			to = p.Replicas // wait for it, too
		}
		switch {
		case to == nil, wishes.Needed && !slices.Contains(now.Replicas, int32(o.leaves)):
		case now.Leader < 0:
			plan.leaderless = append(plan.leaderless, name)
		default:
			move := balance.Move{Partition: p, To: to}
			if r, inFlight := l.reassigning[p.Topic][p.Number]; inFlight {
				plan.resumed++
				move.Replicas = nil
				for _, id := range now.Replicas {
					if !slices.Contains(r.AddingReplicas, id) {
						move.Replicas = append(move.Replicas, kafka.BrokerID(id))
					}
				}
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

// partitions are as they will be after the reassignments in flight.
func (l *clusterLayout) partitions() (all []balance.Partition) {
	for _, topic := range l.metadata.Topics.Sorted() {
		for _, p := range topic.Partitions.Sorted() {
			one := balance.Partition{Topic: p.Topic, Number: p.Partition,
				Bytes: l.sizes.largest(p.Topic, p.Partition)}
			for _, id := range p.Replicas {
				if !slices.Contains(l.reassigning[p.Topic][p.Partition].RemovingReplicas, id) {
					one.Replicas = append(one.Replicas, kafka.BrokerID(id))
				}
			}
			all = append(all, one)
		}
	}
	return all
}

// checkReplication refuses to lower a replication factor without --allow-fewer-replicas, and warns
// in any case.
func (o *clusterMove) checkReplication(plan *movePlan) error {
	if len(plan.reduced) == 0 {
		return nil
	}
	sentence := fmt.Sprintf("too few brokers are available, so this lowers the replication factor "+
		"of %s: %s", units.Plural(int64(len(plan.reduced)), "partition"), someOf(plan.reduced))
	hint := "add or restart a broker first, or check min.insync.replicas and pass " +
		"--allow-fewer-replicas"
	if o.execute && !o.allowFewer {
		return &clierr.Error{Message: "nothing was moved: " + sentence, Hint: hint}
	}
	fmt.Fprintf(o.Console.Err, "warning: %s\n", sentence)
	if !o.allowFewer {
		fmt.Fprintf(o.Console.Err, "hint: %s\n", hint)
	}
	return nil
}

// incomplete is the error for partitions that cannot move, or nil.
func (p *movePlan) incomplete() error {
	if len(p.leaderless) == 0 {
		return nil
	}
	return &clierr.Error{Message: fmt.Sprintf("cannot move %s without a leader: %s",
		units.Plural(int64(len(p.leaderless)), "partition"), someOf(p.leaderless)),
		Hint: "restart a broker that has the records; if they are permanently lost, " +
			"run an unclean leader election or delete the topic"}
}
