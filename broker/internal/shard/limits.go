package shard

import "odradek/core/wire"

// PooledRequestsMax is the number of Produce and Fetch structs that each shard keeps for reuse. It
// matches the number in flight under full load.
const PooledRequestsMax = 4096

// PooledEntriesMax is the most partitions that a pooled request may have, so that the pool does not
// retain the memory of a huge request.
const PooledEntriesMax = 1 << 10

// ElementsMax returns the limit on array elements in a request. Inter-node requests must respect
// it, because an oversized request fails on every retry.
func (c *Context) ElementsMax(key int16) int {
	if key == wire.KeyAlterPartition {
		return c.World.Limit("elements of an AlterPartition", 12, wire.KmsgElementsMax)
	}
	return wire.KmsgElementsMax
}

// WorkerRecordsMin is the minimum number of partitions or records for which a computation runs on a
// worker thread. Such a computation takes milliseconds, and a stalled event loop can lose the
// quorum leadership.
const WorkerRecordsMin = 1000

// PartitionsPerTurn is how many partitions a task scans before it yields.
const PartitionsPerTurn = 1000
