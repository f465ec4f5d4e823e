// Package sharepartition tracks the delivery of one partition's records to one share group
// (KIP-932). It is a pure state machine: the caller supplies the time and the batch headers, and
// performs the state writes. Read partition.go first; docs/guides/queues.md describes the feature.
//
//	             acquire               accept
//	Available -------------> Acquired --------> Acknowledged
//	    ^                     |    |
//	    +---------------------+    +----------> Archiving -------------> Archived
//	     release, lock expiry,      reject,                dead letter
//	     end of the session         delivery limit         written
//
// Without a dead-letter topic, Archiving is skipped. Acquired is never stored.
//
// One state write is in flight at a time, and is retried until it succeeds or is fenced. Concurrent
// acknowledgements share it. No record is redelivered while the share coordinator is unavailable.
//
// Invariants:
//   - The spans (runs of records in the same state) are sorted and cover every offset from the
//     start offset to the end offset once.
//   - A change is never rolled back, because a failed write may have been applied. Until the change
//     is stored, its records are not delivered or dead-lettered, and the start offset does not pass
//     them.
//   - The stored (delivery count, state) of a record and the start offset only increase, so a
//     duplicate or delayed write is harmless.
//   - Config.RangesMax bounds the number of spans, whatever the backlog.
package sharepartition
