// Package fetchsession implements incremental fetch sessions (KIP-227). A client lists its
// partitions once; later requests and responses carry only changes.
//
// The package does no I/O, never waits and reads no clock. A Cache belongs to one shard. Read
// cache.go, then session.go and idle.go.
//
// Every fetch modifies its session, so one cache per node would need a lock. A client that spreads
// a session over connections to different shards therefore sometimes gets full responses.
//
// Invariants: a session has no duplicate partitions. Its epoch only increases, wrapping from 2^31-1
// to 1. The cache never exceeds its session limit.
package fetchsession
