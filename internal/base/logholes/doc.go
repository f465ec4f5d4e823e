// Package logholes decides from a partition's files and Kafka's checkpoints whether its log has
// lost records. Recovery uses it for logs without a State, and dump-log for any log.
//
// It requires positive evidence. A gap alone is none, because compaction leaves gaps, also in
// followers and in topics that are no longer compacted. Nor is a recovery point alone, because it
// can be older than a truncation or belong to a deleted topic of the same name.
//
// See "Missing records" in docs/corruption.md.
package logholes
