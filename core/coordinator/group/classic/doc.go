// Package classic implements the classic group protocol, which all clients support. Members
// join, the group leader computes the assignment, and any membership change triggers a
// rebalance in which all members rejoin.
//
// Group is the state machine of one group. Join, Sync, Heartbeat, Leave and Expired add records
// and responses to a decision.
//
//	         a member joins                  all have joined, or timeout
//	+-------+              +---------------------+            +---------------------+
//	| Empty | -----------> | PreparingRebalance  | ---------> | CompletingRebalance |
//	+-------+              +---------------------+            +---------------------+
//	    ^                    |      ^      ^                     |         | the leader
//	    +--------------------+      |      +---------------------+         v has synced
//	      no member has joined      |       a member joins or leaves   +--------+
//	                                +--------------------------------- | Stable |
//	                                                                   +--------+
//
// Only the latest generation is persisted, as one record. It is written when the leader sends
// the assignment, when the group becomes empty, and when a static member rejoins with a new
// member ID. A rebalance in progress is not persisted: a loaded group is Empty, or Stable in
// its last written generation, and members rejoin as needed.
//
// Invariants: state transitions follow the diagram (state.go). Every pending request belongs to
// a member and is completed if that member is removed. The group leader is a member. All
// members support the selected protocol.
//
// These corner cases differ from Apache Kafka 4.4:
//   - Ties in the choice of the protocol and the next leader go to the longest-standing member.
//   - An empty group with pending members does not expire, so they need not restart their join.
//
// Read group.go first, then join.go and rebalance.go. See docs/internals/groups.md. Sources:
// Kafka's ClassicGroup; KIP-62, KIP-134, KIP-345, KIP-394, KIP-559, KIP-800, KIP-814.
package classic
