// Package offset stores the committed offsets of the groups in one __consumer_offsets
// partition, and implements offset commit, fetch, deletion and expiration.
//
// Only Apply, ApplyOpen and End modify a Store. Commit, Fetch, Delete and Expire read it and
// produce records and responses. The caller must first validate the request against the group.
//
// ApplyOpen keeps the pending offsets of open transactions (KIP-98, KIP-447) in a second table.
// When the transaction commits, each pending offset takes effect unless a later commit has
// superseded it. See transactions.go.
//
// Invariants: a group without offsets uses no memory. The value stored for a key is that of the
// key's last record.
//
// Read store.go first, then commit.go. Sources: Kafka's OffsetMetadataManager; KIP-211,
// KIP-320, KIP-496, KIP-709, KIP-848.
package offset
