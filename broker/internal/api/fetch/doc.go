// Package fetch serves Fetch, ListOffsets and OffsetForLeaderEpoch. The file of each API is named
// after its key, and handler.go has the state of a shard.
//
// A Fetch starts in Handler.Begin and is answered in fetch.respond, both on its connection's shard.
// In between it is split into legs, one for each shard that owns some of its partitions. The
// response refers to cached file ranges, which are sent with sendfile. The ordinary path starts no
// task and allocates nothing. Invariant: a consumer receives nothing at or above the high
// watermark.
//
// Read the ordinary path in this order:
//
//	01_fetch.go    the steps from the request to the response, and the switch that handles waits
//	state.go       the states of a fetch, and their transitions
//	leg.go         reading the partitions of one shard
//	read.go        reading one partition
//	long_poll.go   waiting for records; woken.go schedules the next read
//	response.go    building and encoding the response
//
// The steps use entries.go to list the partitions, pool.go to reuse requests, and runner.go to run
// either inline or in a task. The special cases have files of their own:
//
//	sessions               session.go, idle.go, subscription.go, session_memory.go
//	reads that block       cold.go, verify.go, remote.go
//	copied records         buffered.go, copy.go
//	other shards           size_limit.go, remote_watch.go, park.go
//	many partitions        wide.go, poll_memory.go, spares.go
//	replicas               follower.go, read_replica.go, repair.go
//	restricted clients     authorization.go, quota.go, reject.go
package fetch
