// Package lineage identifies the history of a metadata log, so that two quorums with the same
// cluster ID can be told apart.
//
// A Lineage is derived from committed records alone. Nothing is added to the log, so it can also be
// computed for a log written by Apache Kafka or by any Odradek release. Package quorum compares a
// node's Lineage with those of its peers. See docs/internals/integrity.md.
//
// DiscardISR prepares a partition for a history that has forked.
//
// A random ID in the log would not survive a snapshot by Apache Kafka. The comparison costs one or
// two round trips per connection and epoch, and the Lineage a file write after commits.
//
// The comparison has limits. The file follows the commits by about 200 ms, so after a crash only
// Raft's majority rule protects the latest ones. Two branches of one history share their IDs, as do
// two histories in which Apache Kafka has registered the same data disk. A Kafka node of another
// history can still raise the epoch in quorum-state.
//
// A static voter recognizes a peer's lost disk only by that peer's committed registration. If its
// log shows none, the peer looks new, and its vote counts as it always does in Apache Kafka.
package lineage
