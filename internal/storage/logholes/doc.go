// Package logholes decides from a partition's files and Kafka's checkpoints whether its log has
// lost records. Recovery uses it for logs without a saved log.State, and dump-log for any log.
//
// It reports a loss only with positive evidence. A gap in the offsets is not enough, because
// compaction leaves gaps, even in followers and in topics that are no longer compacted. A recovery
// point after the log end is not enough either, because it can predate a truncation or belong to a
// deleted topic of the same name.
//
// See "Logs without a state" in docs/internals/integrity.md.
package logholes
