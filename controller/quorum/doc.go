// Package quorum replicates the metadata log. It drives the state machine of package raft and
// performs its I/O.
//
//	other nodes --> Vote, BeginQuorumEpoch, EndQuorumEpoch, Fetch --> raft.Node --> effects
//	                                                                                   |
//	   the log, quorum-state, requests to other nodes, Machine.Leads / Ceded / Committed
//
// One task steps raft.Node and executes its effects in order, so that state is durable before any
// message that depends on it is sent. Each outgoing request runs in its own task. These tasks
// are urgent, and overload.go keeps a slow disk or a local stall from causing an election.
//
// The voter set comes from the configuration or, with KIP-853, from the log; see voters.go. Only
// the Machine interprets other records.
//
// Invariants: a vote is durable before it is granted. A follower reports only flushed offsets. The
// committed offset never decreases. A follower applies a leader's responses only once it knows that
// the leader has the follower's committed records; see conflict.go.
//
// Read quorum.go, then effects.go, and see docs/internals/replication.md. Source: KIP-595, KIP-630.
package quorum
