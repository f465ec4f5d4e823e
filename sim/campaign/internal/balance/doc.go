// Package balance plans partition reassignments that spread replicas evenly across nodes, after
// a node is added or before one is removed.
//
//	current assignment, Wishes --> Plan --> moves for AlterPartitionReassignments
//
// It never queries or modifies a cluster.
//
// Invariants: a plan never lowers a partition's replication factor or places two of its
// replicas on one node. Planning again after a plan has been applied yields an empty plan.
//
// See docs/operate/scale.md.
package balance
