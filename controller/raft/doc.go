// Package raft implements leader election and commitment for the metadata log: Kafka's KRaft
// protocol (KIP-595, KIP-996) as a pure state machine.
//
// Node.Step takes an event and returns effects for the caller to perform: state to persist,
// records to store, and requests and responses to send. A Node has no clock, disk or network,
// and consults its log only for the end offsets of epochs.
//
//	now, event --> Node.Step --> effects, in this order: save, truncate, store, send
//
// Replication is pull-based. A follower sends Fetch requests to the leader, and the fetch
// offset reports the follower's log end offset. A record is committed once a majority of the
// voters has it on disk.
//
//	Unattached --> Prospective --> Candidate --> Leader --> Resigned
//	     '------------- Follower <-----'
//
// A node that loses contact with the leader sends a pre-vote (Prospective) before it starts an
// election, so a partitioned node cannot depose a leader that the other voters still reach.
// transitions.go has the full transition table.
//
// # Invariants
//
//   - An epoch has at most one leader.
//   - A vote or epoch is durable before any message reveals it.
//   - The high watermark never decreases, and no log is truncated below it.
//   - A leader has every record that was committed before its epoch.
//   - These hold even if nodes lose their log or their vote, provided that they detect the loss.
//     See loss.go.
//
// The tests are scripts in testdata, and enumerated and random runs that reorder, delay and drop
// messages and crash nodes. Those runs check all invariants after every step. The scripts are
// transcripts of the protocol's messages and role changes; start with testdata/election.txt.
//
// The package never blocks or interprets records, and takes random numbers only from the Random
// it is given.
//
// Read message.go, then node.go, follower.go and leader.go. An election is in prospective.go and
// candidate.go. See docs/internals/replication.md.
package raft
