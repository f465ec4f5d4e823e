// Package source captures the changes of a PostgreSQL database: a consistent snapshot, then the
// transactions of a logical replication slot.
//
// Three rules ensure that no change is lost or repeated:
//   - A position is a commit LSN and a count of that transaction's changes, so a transaction of any
//     size can be split into batches. The LSNs of rows are neither unique nor ordered.
//   - The slot is confirmed only up to a committed offset. A slot that is missing or ahead of the
//     offset therefore means a gap, and fails the task.
//   - A snapshot is sent when the stream reaches the snapshot's LSN. After an interrupted snapshot,
//     the deletes since that attempt are streamed before the new snapshot, to remove rows that the
//     first attempt sent and that no longer exist.
//
// Read source.go first, then open.go, stream.go and snapshot.go.
package source
