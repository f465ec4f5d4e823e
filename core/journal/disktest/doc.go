// Package disktest provides an in-memory disk for testing the storage packages. It models the
// page cache and stable storage, and the effects of a process kill and a power loss.
//
// It is for tests only, and has a single shard, no clock and no latency. Faults that involve a
// whole node belong in package sim.
//
// It guarantees no more than core/env does. After PowerLoss, an unsynced block is old, new or
// torn at sector boundaries; an unsynced file has its old or its new length; and a prefix of
// the directory changes since the last SyncDir survives.
//
// Read disk.go first, then crash.go. See docs/internals/storage.md.
package disktest
