package balance

import (
	"slices"

	"odradek/core/kafka"
	"odradek/core/placement"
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
	// Nodes are the brokers that may hold replicas. Replicas on other brokers are moved away,
	// unless every node already has a replica of the partition.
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

// Plan returns the reassignments, in the order of partitions.
func Plan(partitions []Partition, w Wishes) []Move {
	var cluster placement.Cluster
	for _, n := range w.Nodes {
		if !slices.ContainsFunc(cluster.Brokers, func(b placement.Broker) bool { return b.ID == n.ID }) {
			cluster.Brokers = append(cluster.Brokers, placement.Broker{ID: n.ID, Rack: n.Rack})
		}
	}
	for _, p := range partitions {
		cluster.Partitions = append(cluster.Partitions,
			placement.Partition{Topic: p.Topic, Number: p.Number, Replicas: p.Replicas, Bytes: p.Bytes})
	}
	options := placement.Options{Scope: placement.Balance, ReplicasMin: w.Replicas}
	if w.Needed {
		options.Scope = placement.Replace
	}
	planned := placement.Plan(cluster, options).Moves
	slices.SortFunc(planned, func(a, b placement.Move) int { return a.Partition - b.Partition })
	var moves []Move
	for _, m := range planned {
		moves = append(moves, Move{partitions[m.Partition], m.To})
	}
	return moves
}
