// Package incremental reads a table in chunks while its changes are being streamed. It writes
// to no table.
//
// A row of a chunk must never overwrite a newer change. Three rules ensure that:
//   - A chunk is read only when every transaction whose changes were sent is visible. A commit
//     reaches the stream before it becomes visible, for long if it waits for a synchronous standby.
//   - The chunk is kept until the stream has passed every transaction that it could see.
//   - Until then, each change removes its row from the chunk. One that lacks an unchanged TOAST
//     value updates the row instead or, if the key changes too, has it read again.
//
// Read job.go first, then run.go and chunk.go.
package incremental
