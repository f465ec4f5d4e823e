// Package fetch serves Fetch, ListOffsets and OffsetForLeaderEpoch. A Fetch is split into legs, one
// for each shard that owns some of its partitions. The response refers to cached file ranges, which
// are sent with sendfile.
//
// The common path starts no task and allocates nothing; cold reads and wide fetches use a task.
// Invariant: a consumer receives nothing at or above the high watermark. Read 01_fetch.go, read.go,
// cold.go, long_poll.go, idle.go and wide.go.
package fetch
