// Package topology validates the topology of a streams group and resolves it against the cluster's
// topics. The result is a Layout: the tasks, the partition counts of the internal topics, and the
// reason why the group cannot run yet, if any.
//
// A topology is client input. Check bounds its size before any other work is done. Read
// topology.go first, then layout.go. Sources: KIP-1071; Kafka's InternalTopicManager.
package topology
