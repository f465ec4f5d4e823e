package shard

import "odradek/core/wire"

// PooledRequestsMax is how many finished Produce and Fetch structs each shard
// keeps for later requests: as many as are in flight under full load.
const PooledRequestsMax = 4096

// PooledEntriesMax is the most partitions that a pooled request may have, so that the pool does not
// retain the memory of a huge request.
const PooledEntriesMax = 1 << 10

// ElementsMax returns the limit on array elements in a request. Inter-node requests must respect
// it, because an oversized request fails on every retry.
func (s *Context) ElementsMax(key int16) int {
	if key == wire.KeyAlterPartition {
		return s.World.Limit("elements of an AlterPartition", 12, wire.KmsgElementsMax)
	}
	return wire.KmsgElementsMax
}

// WorkerRecordsMin is the number of partitions or records from which a computation runs on a worker
// thread. It then takes milliseconds, and a stalled event loop can cost the quorum leadership.
const WorkerRecordsMin = 1000

// PartitionsPerTurn is how many partitions a task scans before it yields.
const PartitionsPerTurn = 1000
