// Package cluster is the simulated cluster on which the campaign, the testbed, the lab and the
// directed tests run.
//
// From its second node on, a Cluster checks the replication invariants, and from its first node
// that every halt has a cause. It injects no faults by itself: each harness has its own policy. A
// harness that breaks a guarantee on purpose must waive it, and one that makes a node halt must
// supply the cause.
//
// Start with cluster.go. See docs/internals/simulation.md.
package cluster
