// Package source captures the changes of a PostgreSQL database: a consistent snapshot, then the
// transactions of a logical replication slot.
//
// These rules ensure that no change is lost or repeated:
//   - A position is a commit LSN and a count of that transaction's changes, so a transaction of any
//     size can be split into batches. The LSNs of rows are neither unique nor ordered.
//   - The slot is confirmed only up to a committed offset, which identifies the server's history. A
//     slot that is missing or ahead, or another history, halts the task (origin.go). An idle source
//     confirms late, so that it can continue from a restored offset (confirm.go).
//   - A table whose change cannot be sent keeps its own position, which also holds back the slot. A
//     later stream starts there, and sends only that table until it has caught up (hold.go).
//   - DDL is not in the stream, so a survey compares the catalog with each table's state, and
//     queues a snapshot job where rows may be missing (survey.go, table_state.go, reconcile.go,
//     jobs.go).
//   - Masks and exclusions follow renames, and a doubt stops the table or the task (hiding*.go).
//   - A blocking snapshot is sent when the stream reaches its LSN. After an interrupted one, the
//     deletes since that attempt are streamed first, to remove rows that no longer exist.
//   - An incremental snapshot reads a table in chunks while its changes are being streamed. A row
//     of a chunk never overwrites a newer change (incremental_*.go).
//
// Read source.go first, then open.go, stream.go and snapshot.go.
package source
