// Package partitions hosts the partitions of a shard. It opens and deletes their logs and assigns
// their roles as the metadata changes, runs retention and compaction, checkpoints high watermarks,
// and scrubs logs and journals for corruption (scrub*.go). Retention, compaction and checkpointing
// visit a partition only after it has changed or at a deadline (schedule.go).
//
// OwnerOf maps each partition to one shard. Routes lead from a topic name or ID to that shard,
// which alone may use the Hosted partition. Read table.go, hosted.go and roles.go.
package partitions
