// Package sharestate is the share coordinator: a coordinator.Machine that stores the delivery state
// of share partitions in one partition of __share_group_state.
//
//	group coordinator --Initialize--> sets the state epoch and the start offset
//	partition leader  --Read--------> sets the leader epoch, which fences earlier leaders
//	partition leader  --Write-------> merges offset ranges and advances the start offset
//	group coordinator --Delete------> writes a tombstone
//
// A request that has timed out can still arrive, even after a later request, and the protocol has
// no sequence numbers. Writes therefore commute: each offset keeps the most advanced state that any
// write has given it. A repeated Initialize has no effect.
//
// A Delete carries no epoch. If one is delayed until its group uses the topic again, it removes the
// new state, as in Kafka. Fetches then fail with UNKNOWN_SERVER_ERROR until the queue is reset.
//
// Invariants: ranges are sorted, disjoint and not below the start offset. Within a state epoch, the
// start offset and the leader epoch never decrease, and no offset returns to Available. A share
// partition's snapshot fits in one batch. Apache Kafka replays the log to the same state.
//
// Read operation.go, then coordinator.go and decide.go. Source: KIP-932.
package sharestate
