// Package logholes decides from a partition's files and Kafka's checkpoints whether its log has
// lost records. Recovery uses it for logs without a saved log.State, and dump-log for any log.
// A log that lacks only its oldest segments stays online; see CheckStart.
//
// It reports a loss only with positive evidence. A gap in the offsets is not enough, because
// compaction leaves gaps, even in followers and in topics that are no longer compacted. A recovery
// point after the log end is not enough either, because it can predate a truncation or belong to a
// deleted topic of the same name.
//
// Three losses are therefore undetectable: records above the recovery point, a gap among records
// with keys that leaves no index file, and the first segments of a Kafka log together with their
// indexes, which looks like retention. See docs/internals/integrity.md.
//
// One false alarm is known: a compacted follower that stopped right after truncating into a gap.
// The operator clears it like a real loss, by deleting the partition's recovery point.
package logholes
