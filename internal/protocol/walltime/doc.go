// Package walltime decides whether a node's system clock may be used to delete data, and estimates
// the time while it may not.
//
// A Judge compares the system clock with a baseline, which is the last trusted time plus the
// monotonic time since, and with the clocks of other nodes. Its Verdict goes to the Clock of each
// shard, which repeats the comparison with the baseline at every reading. So no shard can act on a
// step that the Judge has not seen yet.
//
// When in doubt, the estimate is the later of two times, because a late timestamp loses no data.
//
// Only a trusted clock expires records, tombstones, transaction markers, offsets, groups, producer
// IDs, transactional IDs and delegation tokens, or ends a compaction lag. Deletion by size,
// DeleteRecords and timeouts do not depend on it. TLS, Kerberos and the signatures of S3 requests
// use the system clock as it is.
//
// The package is deterministic and does no I/O. Start with judge.go.
package walltime
