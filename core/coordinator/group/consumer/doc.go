// Package consumer implements the consumer group protocol (KIP-848). The coordinator computes a
// target assignment, and each member converges on it through heartbeats.
//
// Three epochs track progress. The group epoch increases when the members, subscriptions or
// subscribed topics change. The assignment epoch is the group epoch for which the target assignment
// was computed. Each member has a member epoch, which advances to the assignment epoch once the
// member has revoked the partitions that it loses. The member then acquires its new partitions as
// other members release them:
//
//	                   +------- must revoke partitions --------+
//	                   v                                       |
//	            UnrevokedPartitions ----- revoked ------>+     |
//	                   ^                                 |     |
//	      must revoke  |                                 v     |
//	Stable ------------+---- all new partitions are free --> Stable
//	   |                                                 |     ^
//	   +-- some are still owned ----> UnreleasedPartitions ----+ released
//
// All group state is persisted in records and changes only in Apply. Each record is valid
// regardless of the records before it, so a group can be loaded from any compacted form of its
// log. Only the timers are not persisted; they restart when the group is loaded.
//
// A group can be migrated online from the classic protocol. Its classic members continue to use
// JoinGroup, SyncGroup and Heartbeat (classic_*.go) until they are replaced. Upgrade converts a
// classic group, and a Downgrade describes the classic group that remains when the last
// consumer-protocol member leaves.
//
// Invariants (Verify): a partition is owned, as assigned or pending revocation, by at most one
// member. Member epoch <= assignment epoch <= group epoch. A member is assigned only unowned
// partitions.
//
// These corner cases differ from Apache Kafka 4.4:
//   - A classic group whose leader assigned a partition twice can be upgraded. The first member
//     keeps the partition.
//   - The group rebalances if the coordinator fails just after a downgrade, if a static member
//     downgrades it while a classic member awaits partitions, or if a member rejoins with another's
//     instance ID. Kafka can leave partitions unassigned.
//   - A static member that upgrades the group during a classic rebalance gets a new assignment.
//
// Read group.go first, then heartbeat.go, which lists the steps of a heartbeat. Each subject
// has its own file: validate, membership, subscription, regex, target (the target assignment),
// reconcile (the current assignment), timers, describe and commit. Sources: KIP-848, KIP-1101,
// KIP-1251, KIP-1263; Kafka 4.4's GroupMetadataManager, ConsumerGroup and
// CurrentAssignmentBuilder.
package consumer
