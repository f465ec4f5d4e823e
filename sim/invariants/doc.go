// Package invariants inspects the nodes of a simulated cluster, and fails the run as soon as a
// named rule is violated, even if no client would notice.
//
// The Checker covers the controller quorum (rules R-*) and partition replication (I-*). A check
// must not change the state of a broker. Read checker.go first. See docs/internals/simulation.md.
package invariants
