package session

import (
	"time"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/core/wire"
)

const (
	// laneWidth is the number of requests that a lane runs at once.
	laneWidth = 8
	// If no request has entered a full lane for this long, its requests are presumably blocked, for
	// example on an unavailable partition, and no longer count.
	laneStallTimeout      = 100 * time.Millisecond
	largeLaneStallTimeout = 2 * time.Second
	// lanePollInterval is how often the first waiting request checks the time and the memory.
	lanePollInterval = 5 * time.Millisecond
	// A node's unsent responses may take responseBytesDefault, or a share of its memory limit.
	responseBytesDefault  = 1 << 30
	responseMemoryDivisor = 8
)

// isReport reports whether an API describes state, so that a small request can have a huge
// response. No such request waits for another one.
func isReport(key int16) bool {
	switch key {
	case wire.KeyMetadata, wire.KeyDescribeTopicPartitions, wire.KeyDescribeConfigs,
		wire.KeyListConfigResources, wire.KeyDescribeACLs, wire.KeyDescribeClientQuotas,
		wire.KeyDescribeUserSCRAMCredentials, wire.KeyDescribeDelegationToken,
		wire.KeyDescribeLogDirs, wire.KeyListPartitionReassignments, wire.KeyDescribeProducers,
		wire.KeyListTransactions, wire.KeyDescribeTransactions, wire.KeyListGroups,
		wire.KeyDescribeGroups, wire.KeyConsumerGroupDescribe, wire.KeyShareGroupDescribe,
		wire.KeyStreamsGroupDescribe, wire.KeyOffsetFetch, wire.KeyDescribeShareGroupOffsets:
		return true
	}
	return false
}

type laneKey struct {
	api   int16
	class task.Class
}

// lane admits the reports of one API and class in order of arrival. It bounds the memory of their
// responses, and keeps the queues of coordinators and workers short for other requests.
type lane struct {
	server *Server
	api    int16
	// running counts the requests that have entered in this generation. A stall begins a new one.
	running, generation int
	lastEntry           kafka.Instant
	// large is set if the latest response was large. Requests then also wait for response memory.
	large bool
	// The first of the waiting requests waits for room, and the others in queue.
	capacity task.Signal
	queue    task.Lock
}

func (s *Server) laneOf(key laneKey) *lane {
	if s.lanes[key] == nil {
		s.lanes[key] = &lane{server: s, api: key.api}
	}
	return s.lanes[key]
}

// enter waits until the request may run, and returns the argument for leave.
func (l *lane) enter(t *task.Task) (generation int) {
	const reason = "earlier requests of its class"
	l.queue.Acquire(t, reason)
	for l.isFull() || (l.large && l.server.responseMemoryFull()) {
		_ = l.capacity.Wait(t, t.Now().Plus(lanePollInterval), reason) // a timeout is the next poll
		if l.isFull() && l.isStalled(t.Now()) {
			l.running = 0
			l.generation++
		}
	}
	l.queue.Release()
	l.running++
	l.lastEntry = t.Now()
	return l.generation
}

func (l *lane) isFull() bool {
	if l.api == wire.KeyMetadata && !l.large {
		return false // requests that create topics wait for the controller, and should do so together
	}
	return l.running >= l.server.laneWidth
}

func (l *lane) isStalled(now kafka.Instant) bool {
	if l.large {
		return now.Since(l.lastEntry) >= largeLaneStallTimeout
	}
	return now.Since(l.lastEntry) >= laneStallTimeout
}

// leave ends a request. responseBytes is zero if nothing was sent.
func (l *lane) leave(generation int, responseBytes int64) {
	if generation == l.generation {
		l.running--
	}
	if responseBytes > 0 {
		l.large = responseBytes >= largeResponseBytes
	}
	l.capacity.Notify()
}

// responseMemory is implemented by a network that counts unsent responses; see netio.Shard.
type responseMemory interface {
	LimitResponses(bytes int64, closed func(env.Conn))
	ResponseBytes() int64
}

//sim:unreached only netio counts response memory
func (s *Server) limitResponses(network responseMemory) {
	usual := responseBytesDefault / s.World.Shards.Count()
	s.responses = network
	s.responseBytesMax = int64(s.MemoryShare(responseMemoryDivisor, usual))
	network.LimitResponses(s.responseBytesMax, func(c env.Conn) {
		s.World.Log.Warn("closing a connection: response memory is full and the client does not read",
			"address", string(c.Remote()), "unsent_bytes", c.Unsent())
	})
}

func (s *Server) responseBytes() int64 {
	if s.responses == nil {
		return 0
	}
	return s.responses.ResponseBytes() //sim:unreached only netio counts response memory
}

// HasSpareResponseMemory reports whether a response may copy what it could send from a file. Such
// copies take a small part of the memory, so that they never get a slow client disconnected.
func (s *Server) HasSpareResponseMemory() bool { return s.responseBytes() <= s.responseBytesMax/8 }

func (s *Server) responseMemoryFull() bool { return s.responseBytes() > s.responseBytesMax }
