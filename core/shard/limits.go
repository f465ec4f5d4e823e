package shard

import (
	"odradek/core/metadata/image"
	"odradek/core/task"
	"odradek/core/wire"
)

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

// Compute runs work, on a worker thread if size, a count of records or partitions, is large. work
// may read images, which are immutable, but must not use the shard's other state.
func (c *Context) Compute(t *task.Task, size int, work func()) {
	if size < c.World.Limit("records that are worked out at once", 1, WorkerRecordsMin) {
		work()
		return
	}
	c.World.OnWorker(t, work)
}

// Entries estimates the number of partitions, settings, ACLs and other entries of an image.
func Entries(img *image.Image) int {
	const entryBytes = 300
	u := img.Usage()
	return (u.TopicBytes + u.ConfigBytes + u.AccessBytes) / entryBytes
}

// PartitionsPerTurn is how many partitions a task scans before it yields.
const PartitionsPerTurn = 1000
