// Package source captures the changes of a PostgreSQL database: a consistent snapshot, then the
// transactions of a logical replication slot.
//
// Three rules make it lose and repeat no change:
//
//   - A position is a commit LSN and a count of that transaction's changes, so a transaction of any
//     size is split into batches. The LSNs of rows are neither unique nor ordered.
//   - The slot is confirmed only up to a committed offset. A slot that is missing or ahead of the
//     offset therefore means a gap, and fails the task.
//   - A snapshot is sent when the stream reaches the snapshot's LSN. After an interrupted snapshot,
//     the original slot first yields the deletes since that attempt, so no stale row survives.
//
// Read source.go first, then open.go, stream.go and snapshot.go.
package source
