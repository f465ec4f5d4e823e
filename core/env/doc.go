// Package env defines the interfaces between broker logic and its environment: clock, random
// numbers, network, disk, the node's other shards, and tracing.
//
// Broker logic uses only these interfaces. The deterministic simulator (package sim) implements
// them with one event queue. Packages netio and diskio implement them with system calls: on
// Linux, epoll, sendfile, io_uring and fsync. Package envtest runs the same conformance tests
// against both; any difference is a bug in the simulator.
//
// # Rules for every implementation
//
//   - All calls and callbacks run on the shard's thread. Callbacks run between tasks; they must
//     not block, but may spawn a task.
//   - A call that takes a *task.Task may block that task. Any other call returns immediately: it
//     accesses kernel memory (page cache, directory cache), never the storage device. If such a
//     call hangs anyway, a guarded Disk stops waiting for it; see Disk.Hung.
//   - File contents are durable only after File.Sync or File.WriteThrough returns nil, and
//     directory entries only after Disk.SyncDir does.
//   - A failed Sync, SyncDir or WriteThrough must not be retried, because the kernel may have
//     dropped the dirty pages. The caller must treat the disk as failed and stop writing to it.
//   - Written data survives kill -9. After a power loss, any subset of the unsynced writes may
//     survive, in any order and torn at any point.
//
// Read world.go first, then disk.go and network.go. See docs/internals/simulation.md.
package env
