// Package diskguard keeps a hung file system from blocking a shard that has other disks.
//
// A Disk wraps an env.Disk and passes its calls without a task to a Runner, which may stop waiting
// for one. The disk is then hung until that call has returned and the queue is empty:
//
//	call                              the abandoned one      while the disk is hung
//	Open, Create, MakeDir, List       ErrHung; undone later  ErrHung
//	WriteAt, Reserve, Preallocate     ErrHung; partial       ErrHung
//	Rename, Remove, Truncate, Close   succeeds               succeeds; queued
//	Sync, SyncDir, WriteThrough                              queued; the task waits
//	ReadAt                                                   the same, if the file has queued calls
//
// Callers retry the first two groups, as on a full disk, but could not recover from a failure of
// the third. If a queued call fails, the following ones are dropped and every later call fails with
// env.ErrIO.
//
// # Invariants
//
//   - Calls reach the file system in their order, and only one without a task at a time. A crash
//     therefore leaves a state that a crash at an earlier call could have left.
//   - A write that succeeds is in the page cache. An abandoned one reads only the Disk's own copy.
//
// The package is deterministic. Packages diskio and sim/disk each provide a Runner, and package
// guardtest has their contract test.
package diskguard
