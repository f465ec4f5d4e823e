// Package diskio implements env.Disk on a real file system.
//
// A Directory is a locked log directory. Each shard accesses it through its own Disk, which
// delivers completions to the shard's thread through a Reactor. File syncs, directory syncs and
// prefetches run on the Directory's worker goroutines. Each Directory has its own workers and
// rings, so one slow device does not hold up the queued I/O of another.
//
// The folder providers reads settings from files and the environment.
//
// # Linux backend
//
// The journal's WriteThrough uses io_uring with O_DIRECT and O_DSYNC. Without io_uring a worker
// makes the write, and without O_DIRECT the worker writes to the page cache and syncs.
//
// A shard itself only writes to the page cache and reads from it (RWF_NOWAIT). It can still block
// when the kernel throttles writers because too many pages are dirty. File.StartWriteback keeps the
// number of dirty pages low. As in Apache Kafka, logs with flush.policy=background leave writeback
// to the kernel.
//
// A device may serve requests in order, so background I/O is kept small to protect commit latency:
// deleted files are freed in steps (reclaim.go), new blocks are zeroed in steps (zero.go), and only
// the kernel's readahead is in flight after a shard's first journal commit (read.go).
//
// A tracked file knows whether any of its cached pages came from the device (track_linux.go).
//
// # Hung file systems
//
// With Options.Guarded, a shard stops waiting for a call that does not return (runner.go), and
// workers close its files. Package core/env/diskguard defines what happens to such a call.
// Without RWF_NOWAIT, ReadNow is one of them, and workers make all other reads (File.ReadsBlock).
//
// # Portable backend
//
// On macOS, and with the build tag portable, the files *_portable.go replace these optimizations
// with POSIX calls. Durability is the same (durability_darwin.go), but a read that misses the page
// cache blocks its shard. Partition directories may be symbolic links, but no other link is
// followed. `make portable` tests this backend on Linux; the files *_darwin.go are only compiled.
//
// # Invariants
//
// The package must never import netio or broker, retry a failed sync, or resolve a path to a file
// outside the log directory.
//
//   - A descriptor stays open until its handle is closed and its last pin is released.
//   - Background zeroing never overwrites a position that was passed to WriteThrough.
//   - The buffer of an in-flight write is not reused, even if its task is cancelled.
//
// Read directory.go first, then disk.go, file.go and through.go. See also
// docs/internals/storage.md.
package diskio
