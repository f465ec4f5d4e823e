// Package group implements the group coordinator, which manages group membership, partition
// assignments and committed offsets.
//
// A Coordinator holds the groups of one __consumer_offsets partition and implements
// coordinator.Machine. In addition to Handle and Expire, the broker calls CleanUp and
// TopicsDeleted.
//
// Persistent group state changes only in Apply. A group also has in-memory state, such as the
// requests waiting for a rebalance and their deadlines. A decision that changes this state is
// marked Volatile.
//
// Classic, consumer (KIP-848), share (KIP-932) and streams groups (KIP-1071) implement the Group
// interface. Package offset stores committed offsets independently of the group type.
//
// Invariants: a coordinator loaded from the records written so far, compacted or not, responds like
// the live one (verify_reload.go). Every request gets exactly one response.
// Committed offsets always belong to an existing group. All state is counted in the memory budget
// (memory.go), which limits new state only (admission.go).
//
// Read coordinator.go first, then group.go. See docs/internals/groups.md. Sources: Kafka's
// GroupCoordinatorService, GroupMetadataManager and OffsetMetadataManager; KIP-848.
package group
