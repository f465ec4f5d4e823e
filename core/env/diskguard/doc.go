// Package diskguard keeps a hung file system from blocking a shard that has other disks.
//
// A Disk wraps an env.Disk. The methods that take no task would block the shard's thread, so the
// Disk runs them through a Runner. The Runner may abandon a call, that is, stop waiting for it. The
// disk is then hung until that call has returned and the calls queued after it have completed:
//
//	call                              if it is abandoned     while the disk is hung
//	Open, Create, MakeDir, List       ErrHung; undone later  ErrHung
//	WriteAt, Reserve, Preallocate     ErrHung; partial       ErrHung
//	Rename, Remove, Truncate, Close   succeeds               succeeds; queued
//	Sync, SyncDir, WriteThrough                              queued; the task waits
//	ReadAt                                                   the same, if the file has queued calls
//	ReadNow, if reads can block       ErrCold                ErrCold; Prefetch waits
//
// Callers retry the calls in the first two rows, as on a full disk. They could not recover from a
// failure of the calls in the third row, so those report success at once. If a queued call then
// fails, the rest of the queue is dropped and every later call fails with env.ErrIO.
//
// Startup and shutdown still wait for every directory, and a node with one directory blocks as a
// whole. Linux has no non-blocking sendfile, so one that begins just as a write to the same file
// hangs can also block a shard.
//
// # Invariants
//
//   - Calls reach the file system in the order in which they were made, and the Runner runs one
//     call at a time. A crash therefore leaves a state that a crash at an earlier call could have
//     left.
//   - A write that succeeds is in the page cache. An abandoned write reads only the Disk's copy of
//     the data.
//
// The package is deterministic. Packages diskio and sim/disk each provide a Runner, and package
// envtest has their contract test.
package diskguard
