// Package walltime decides by which time a node stamps records, and by which it deletes them.
//
// An Arbiter compares the system clock with a baseline, which is the last trusted time plus the
// monotonic time since, and with the clocks of other nodes. Its Verdict goes to the Clock of each
// shard, which repeats the comparison with the baseline at every reading. So no shard can act on a
// step that the Arbiter has not seen yet.
//
// Differences up to DriftMax are ordinary: the node stamps by its system clock, and expires by the
// earliest of the clocks and the baseline. A larger one suspends expiry, and if the other nodes
// outvote the system clock, the node stamps by their time.
//
// Only a trusted clock expires records, tombstones, transaction markers, offsets, groups, producer
// IDs, transactional IDs and delegation tokens, or ends a compaction lag. Deletion by size,
// DeleteRecords and timeouts do not depend on it. TLS, Kerberos and the signatures of S3 requests
// use the system clock as it is.
//
// The package is deterministic and does no I/O. Start with arbiter.go.
package walltime
