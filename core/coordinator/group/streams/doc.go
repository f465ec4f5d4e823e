// Package streams implements streams groups (KIP-1071), the rebalance protocol of Kafka Streams.
//
// The first member supplies a topology. The group derives its tasks and internal topics from it,
// computes a target assignment of active and standby tasks, and moves each member towards the
// target in its heartbeats. The epochs work as in package consumer.
//
// Invariants: a task has at most one active owner, and exactly one in a Stable group. A task moves
// only after its owner has revoked it or has been fenced. A process never gets a second copy of a
// task. No task is handed out while topics are missing.
//
// Persistent state changes only in Apply, which accepts records in any order, so every compacted
// form of the log loads to the same group. The in-memory state stays valid if a decision's records
// are not written. The topology description and the reported task offsets exist only in memory.
//
// These corner cases differ from Apache Kafka 4.4:
//   - A static member may rejoin under its own member ID, because it was fenced or lost a response.
//   - A topology description is requested again when its sender leaves, because a redeployment can
//     change processors within an epoch. Reading it requires permission for its output topics too.
//   - Tasks of a topic that has disappeared are withheld at once, and a task that no longer exists
//     is revoked instead of failing the heartbeat.
//   - Only the topics of a join determine the partition count of its repartition topics.
//   - After a failover, the endpoint epoch restarts at a value from the clock, so that an outdated
//     routing table cannot match.
//   - A duplicate in streams.rack.aware.assignment.tags is removed instead of rejected.
//
// Read group.go first, then heartbeat.go. See docs/internals/groups.md. Sources: KIP-1071;
// KIP-1331; Kafka 4.4's GroupMetadataManager and StreamsGroup.
package streams
