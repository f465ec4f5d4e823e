package session

import (
	"cmp"
	"math"
	"slices"
	"time"

	"odradek/core/base/budget"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/task"
	"odradek/core/wire"
)

// A new connection's application is unknown, so a node that refused connections at its bound would
// let one leak lock out all clients and followers. It accepts them instead, and closes connections
// of the owners that hold the most. Connections count from their authentication; before that, they
// time out or the network evicts them.
const (
	connectionMemoryDivisor = 4
	// connectionMemoryMin keeps a shard usable under any memory limit.
	connectionMemoryMin = 4 << 20
	// The estimated memory of a connection: TLS adds its state, and a buffer that grows with the
	// records that it receives. Each pipelined request leaves a slot behind.
	connectionBytes   = 4 << 10
	tlsBytes          = 8 << 10
	tlsBufferBytesMax = 40 << 10
	slotBytes         = 128
	// A connection keeps its decoded OffsetCommit, unless a worker has decoded it.
	commitFactor = 4
	// A shard frees 1/shedDivisor of its bound at a time, which amortizes the scan.
	shedDivisor = 32
	// abandonedAfter exceeds the usual interval between heartbeats.
	abandonedAfter = 10 * time.Second
	// nodeShares is how much more than an application another node may hold.
	nodeShares = 16
	// descriptorCheckInterval is how soon connections give way to files that need their descriptors.
	descriptorCheckInterval = 200 * time.Millisecond
)

// descriptorBound is implemented by a network whose connections use descriptors; see netio.Shard.
type descriptorBound interface{ ConnectionShare() int }

// connectionUsage is what connections hold, or may hold.
type connectionUsage struct{ count, bytes int }

func (u connectionUsage) exceeds(bound connectionUsage) bool {
	return u.count > bound.count || u.bytes > bound.bytes
}

// shedder holds the state with which a shard bounds its connections.
type shedder struct {
	// network is nil if connections are not bounded.
	network descriptorBound
	used    connectionUsage
	// scheduled is set while the task of checkConnections exists, and closing during shed.
	scheduled, closing bool
	closed             int64
}

// noteRequest records a request that leaves the connection with larger buffers.
func (s *Session) noteRequest(key int16, bytes int) {
	if key == wire.KeyOffsetCommit && bytes > s.largestCommit {
		s.largestCommit = bytes
		s.updateMemory()
	}
	if bytes > s.largestRequest {
		s.largestRequest = bytes
		s.updateMemory()
	}
}

// updateMemory records that a connection has grown, if it counts.
func (s *Session) updateMemory() {
	if s.memoryBytes > 0 {
		s.countMemory()
	}
}

// countMemory counts the connection with its current size. It must be in Server.sessions.
func (s *Session) countMemory() {
	bytes := connectionBytes + slotBytes*len(s.slots)
	bytes += commitFactor * min(s.largestCommit, inlineRequestBytesMax)
	if s.encrypted {
		bytes += tlsBytes + min(3*s.largestRequest, tlsBufferBytesMax)
	}
	if bytes == s.memoryBytes {
		return
	}
	s.releaseMemory()
	s.memoryBytes = bytes
	s.server.shedder.used.count++
	s.server.shedder.used.bytes += bytes
	if s.server.shedder.network != nil { //sim:unreached only netio bounds connections
		s.server.checkConnections()
	}
}

func (s *Session) releaseMemory() {
	if s.memoryBytes > 0 {
		s.server.shedder.used.count--
		s.server.shedder.used.bytes -= s.memoryBytes
		s.memoryBytes = 0
	}
}

// connectionBytesMax returns the shard's memory for connections. max.connections replaces it.
//
//sim:unreached only netio bounds connections
func (s *Server) connectionBytesMax() int {
	if s.Node.MaxConnections < math.MaxInt32 {
		return math.MaxInt
	}
	return max(s.MemoryShare(connectionMemoryDivisor, math.MaxInt), connectionMemoryMin)
}

// checkConnections starts closing connections if a bound is exceeded. It involves all shards,
// because the one with too many descriptors is the last to get a new connection.
//
//sim:unreached only netio bounds connections
func (s *Server) checkConnections() {
	d := &s.shedder
	if d.scheduled {
		return
	}
	share := d.network.ConnectionShare()
	if share == math.MaxInt && d.used.bytes <= s.connectionBytesMax() {
		return
	}
	const name = "shed connections"
	d.scheduled = true
	s.World.Loop.SpawnIn(task.Priority, name, func(t *task.Task) {
		s.shards.OnAll(t, name, func(t *task.Task, each *Server) { each.shed(t, share) })
		d.scheduled = false
		s.shed(t, share) // for the connections that have opened since
	})
}

// watchDescriptors checks the connections periodically, because their share falls as files open.
//
//sim:unreached only netio bounds connections
func (s *Server) watchDescriptors(t *task.Task) {
	for {
		t.Sleep(descriptorCheckInterval)
		s.checkConnections()
	}
}

// shed closes connections until the shard is within its bounds.
//
//sim:unreached only netio bounds connections
func (s *Server) shed(t *task.Task, countMax int) {
	d := &s.shedder
	bound := connectionUsage{countMax, s.connectionBytesMax()}
	target := bound
	target.count -= bound.count / shedDivisor
	target.bytes -= bound.bytes / shedDivisor
	for !d.closing && d.used.exceeds(bound) {
		d.closing = true
		// Connections that open from now on are not candidates, so they must not add to the excess.
		left := d.used
		candidates := s.shedCandidates()
		s.Compute(t, len(candidates), func() { rankCandidates(candidates) })
		s.logShedding(candidates[0].session, left.count > bound.count)
		for i := 0; left.exceeds(target) && d.used.exceeds(target); i++ {
			left.count--
			left.bytes -= candidates[i].bytes
			candidates[i].session.evict()
			t.Pace(closeWork)
		}
		d.closing = false
	}
}

//sim:unreached only netio bounds connections
func (s *Session) evict() {
	if s.memoryBytes > 0 {
		s.server.shedder.closed++
		s.releaseMemory()
		s.Conn.Close()
	}
}

//sim:unreached only netio bounds connections
func (s *Server) logShedding(first *Session, lacksDescriptors bool) {
	remedy := "raise the memory limit, or set " + config.MaxConnections + " to replace this bound"
	if lacksDescriptors {
		remedy = "raise the limit on open files (ulimit -n)"
	}
	s.World.Log.Warn("too many connections; closing some of the application that has the most",
		"host", first.Caller.Host, "client_id", first.Caller.ClientID,
		"remedy", "fix the application if it leaks connections; otherwise "+remedy)
}

// shedCandidate is a copy of a connection's state, which a worker thread may read.
type shedCandidate struct {
	session *Session
	caller  *kafka.Caller
	isNode  bool
	bytes   int
	// abandoned is how long the connection has been idle, or zero below abandonedAfter.
	abandoned time.Duration
	// rank is the memory of this connection and of those that its owner would rather keep.
	rank int
}

// shedCandidates returns the connections that count, oldest first.
//
//sim:unreached only netio bounds connections
func (s *Server) shedCandidates() []*shedCandidate {
	candidates := make([]*shedCandidate, 0, s.shedder.used.count)
	for c := s.sessions.first; c != nil; c = c.following {
		if c.memoryBytes == 0 {
			continue
		}
		candidate := &shedCandidate{session: c, caller: c.Caller, bytes: c.memoryBytes}
		candidate.isNode = c.Follower || c.ControllerListener || isBroker(c.Caller.ClientID)
		if c.isIdleFor(abandonedAfter) {
			candidate.abandoned = s.World.Loop.Now().Since(c.lastActive)
		}
		candidates = append(candidates, candidate)
	}
	return candidates
}

// rankCandidates sorts connections into the order in which to close them. The largest owner loses
// first its abandoned connections and then its newest, so that established ones keep working.
//
//sim:unreached only netio bounds connections
func rankCandidates(candidates []*shedCandidate) {
	type owner struct {
		host        string
		application int
		isNode      bool
	}
	slices.SortStableFunc(candidates, func(a, b *shedCandidate) int {
		return cmp.Compare(a.abandoned, b.abandoned)
	})
	held := map[owner]int{}
	for _, c := range candidates {
		o := owner{c.caller.Host, budget.Application(c.caller.ClientID), c.isNode}
		held[o] += c.bytes
		c.rank = held[o]
		if c.isNode {
			c.rank /= nodeShares
		}
	}
	slices.Reverse(candidates) // the same preference breaks ties between owners
	slices.SortStableFunc(candidates, func(a, b *shedCandidate) int {
		return cmp.Compare(b.rank, a.rank)
	})
}
