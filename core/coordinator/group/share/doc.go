// Package share implements the membership of share groups (KIP-932): heartbeats, sessions and
// assignments. Several members may hold one partition, so there is no revocation phase. Record
// delivery belongs to the partition leader, and its durable state to the share coordinator.
//
// A group also tracks which partitions have state in the share coordinator, by listing them in a
// ShareGroupStatePartitionMetadata record. The package does no I/O: Group.Work lists the pending
// share coordinator requests, and the broker reports their results.
//
//	subscription or reset --> initializing --> initialized --> deleting --> (not listed)
//
// Invariants: persistent state changes only in Apply, which accepts records in any order. A topic
// is added to that record before its state is created, and stays there until its state is deleted.
// Only initialized partitions are assigned, and only an offset reset initializes them again, with a
// higher state epoch.
//
// Read group.go, heartbeat.go, then state.go. Source: Kafka's GroupMetadataManager.
package share
