package env

import (
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/core/variant"
)

// World is the environment of one shard, passed to it at startup. Only the shard's thread may use
// its fields.
type World struct {
	Loop    *task.Loop
	Clock   Clock
	Random  Random
	Network Network
	// Disk is the directory of the metadata log. Each shard has its own handle to a directory, and
	// accesses only the files that it owns.
	Disk Disk
	// LogDirs are the directories of the partitions, in the order of log.dirs. One of them may be
	// Disk. Nil means that Disk is the node's only directory.
	LogDirs []LogDir
	Shards  Shards
	Trace   Trace
	// OnWorker runs CPU-bound work on a worker thread, if one is available, and blocks the task until
	// it completes. Other tasks run in the meantime. The work must not use the World, or any data that
	// other code accesses before OnWorker returns. If the task is cancelled, the work may continue.
	//
	// Small steps on the shard are no substitute: on a busy CPU the kernel deschedules a thread
	// that never sleeps, which delays acknowledgements. Sleeping for half of the time makes the
	// work take three times as long. A job costs two thread switches.
	OnWorker func(t *task.Task, work func())
	// Halt stops the node as if its process were killed, and reports reason as the fatal error. Halt
	// returns, but the shard receives no more events.
	Halt func(reason error)
	// Verifies enables full invariant checks after each step. The simulator sets it; the checks are
	// too expensive for production.
	Verifies bool
	// Lower, if set, overrides internal limits; see Limit.
	Lower func(name string, lowest, usual int) int
	// Variant, if set, replaces decisions of the protocol. Only scenarios set it.
	Variant *variant.Rules
	// ReadClock, if set, reads a clock that advances even within a turn of the loop; see Precise.
	ReadClock func() kafka.Instant
	// Log receives events for the operator. It may be nil.
	Log Log
	// Objects is the store of tiered storage. It is nil if the node has none.
	Objects ObjectStore
	// Credentials is required only if nodes authenticate to each other with GSSAPI or OAUTHBEARER.
	Credentials Credentials
}

// Precise returns Clock.Now plus the time elapsed in the loop's current turn, for measuring work.
// In the simulator no time elapses within a turn.
func (w *World) Precise() kafka.Instant {
	if w.ReadClock == nil {
		return w.Loop.Now()
	}
	return w.ReadClock() //sim:unreached only real nodes call it
}

// Clock provides two clocks. Now is the loop's monotonic time, used for timeouts; it is constant
// within a turn. Wall is the wall-clock time, used for record timestamps; it may jump.
type Clock interface {
	Now() kafka.Instant
	Wall() kafka.Timestamp
}

// Random is a named stream of random numbers. Each value depends only on the seed, the stream's
// name and the number of earlier calls.
type Random interface {
	Uint64() uint64
	// Fork returns an independent stream named after its purpose.
	Fork(purpose string) Random
}

// Shards passes messages between the shards of a node. Messages from one shard to another are
// delivered in order. Shards may also share read-only data, such as the metadata image.
type Shards interface {
	// Self returns this shard's zero-based index.
	Self() int
	// Count returns the number of shards in the node.
	Count() int
	// Send queues a message for a shard, which may be the sender. The sender must not access mutable
	// data that the message refers to until it receives the reply.
	Send(to int, message any)
	// Receive sets the message handler. Call it once, at startup.
	Receive(handler func(from int, message any))
}

// Trace records events for the simulator's determinism hash, run history and coverage. In
// production it does nothing. Arguments are not formatted when they are recorded.
type Trace interface {
	// Event records an event of a given kind for subject. The meaning of a and b
	// depends on the kind.
	//
	//tidy:allow bare-int64 the meaning of the numbers depends on the kind
	Event(kind, subject string, a, b int64)
	// Sometimes records that a site was reached, and whether its rare condition was true. A simulation
	// campaign must observe both outcomes at every site.
	Sometimes(site string, hit bool)
}
