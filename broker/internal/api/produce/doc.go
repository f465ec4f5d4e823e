// Package produce serves Produce. A request is split into legs, one for each shard that owns some
// of its partitions. The response is sent when all legs have returned, or at the timeout.
//
// A leg appends its entries in order. The common path starts no task and allocates nothing. If an
// entry must wait (see waitReason), the leg joins its connection's queue on that shard and
// continues in a task. There is no other queue, so a connection's batches reach each partition in
// request order, and only that connection waits behind a slow batch.
//
// Read 00_produce.go, leg.go, append.go and queue.go.
package produce
