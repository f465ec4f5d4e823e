package shard

import "odradek/core/wire"

// PooledRequestsMax is how many finished Produce and Fetch structs each shard
// keeps for later requests: as many as are in flight under full load.
const PooledRequestsMax = 4096

// PooledEntriesMax is up to how many partitions a finished request's lists are
// kept for: one huge request must not leave its memory to the pool.
const PooledEntriesMax = 1 << 10

// ElementsMax is how many array elements a request of an API may have. Nodes keep to that in what
// they ask each other: it would be refused however often they ask.
func (s *Context) ElementsMax(key int16) int {
	if key == wire.KeyAlterPartition {
		return s.World.Limit("elements of an AlterPartition", 12, wire.KmsgElementsMax)
	}
	return wire.KmsgElementsMax
}

// WorkerRecordsMin is for how many partitions or records something is worked out beside the shard: that
// takes some milliseconds, and a leader that is silent for long is not the leader any more.
const WorkerRecordsMin = 1000

// PartitionsPerTurn is at how many partitions a task looks before others have their turn.
const PartitionsPerTurn = 1000
