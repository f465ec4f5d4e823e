// Package instance keeps a registry's state in a Kafka topic. It is deterministic: it reaches the
// cluster and the clock only through a gateway, and starts no goroutine.
//
// A [Follower] reads the topic and publishes immutable snapshots. A [Writer] decides requests
// inside a transaction that fences all other writers, so instances need no election. The two can
// share a thread, or each have their own.
//
// A second topic repeats each context's highest ID, so that no ID is assigned twice even if the
// first topic is lost. After a restore from a bucket, both may be behind, so IDs are skipped.
//
// Read follower.go first, then transaction.go. See docs/guides/schemas.md.
package instance
