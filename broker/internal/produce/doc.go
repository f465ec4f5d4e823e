// Package produce serves Produce. A request is split into legs, one for each shard that owns some
// of its partitions. The response is sent when all legs have returned, or at the timeout.
//
// The common path starts no task and allocates nothing. A batch waits in a task only for journal
// space, for decompression on a worker thread, or for transaction verification, and later batches
// keep their order. A large request also continues in a task. Read 00_produce.go and append.go.
package produce
