package nodetest

import (
	"fmt"
	"slices"
	"sync"
	"time"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/netio"
)

// network holds the addresses of a cluster's nodes and the current network partition.
type network struct {
	// sockets and owners do not change while nodes run.
	sockets []int
	owners  map[string]int32

	mutex    sync.Mutex
	isolated []int32
}

func (n *network) isolate(ids []int32) {
	n.mutex.Lock()
	defer n.mutex.Unlock()
	n.isolated = ids
}

// blocked reports whether the partition separates a node from an address.
func (n *network) blocked(from int32, to string) bool {
	n.mutex.Lock()
	defer n.mutex.Unlock()
	return slices.Contains(n.isolated, from) != slices.Contains(n.isolated, n.owners[to])
}

// shardNetwork wraps a shard's real network and applies the network partition to its outgoing
// connections. A TCP proxy would not work: it would accept connections for a crashed node, and the
// controller relies on refused connections to distinguish a crash from a network partition.
type shardNetwork struct {
	*netio.Shard
	member *member
	halt   func(error)
	dialed map[env.Conn]env.Address
}

// Dial implements env.Network. Across a partition, it waits for Heal or the deadline.
func (s *shardNetwork) Dial(t *task.Task, to env.Address, options env.Options,
	handler env.ConnHandler, deadline kafka.Instant) (env.Conn, error) {
	const retransmitInterval = 20 * time.Millisecond
	for s.blocked(to) {
		if t.Now() >= deadline {
			return nil, fmt.Errorf("dial %s: %w", to, env.ErrTimedOut)
		}
		t.SleepUntil(min(deadline, t.Now().Plus(retransmitInterval)))
	}
	conn, err := s.Shard.Dial(t, to, options, trackingHandler{handler, s}, deadline)
	if err == nil {
		s.dialed[conn] = to
		s.closeBlocked() // a partition may have begun during the dial
	}
	return conn, err
}

func (s *shardNetwork) blocked(to env.Address) bool {
	return s.member.network.blocked(s.member.id, string(to))
}

func (s *shardNetwork) closeBlocked() {
	for conn, to := range s.dialed {
		if s.blocked(to) {
			conn.Close()
		}
	}
}

// trackingHandler removes closed connections from shardNetwork.dialed.
type trackingHandler struct {
	env.ConnHandler
	shard *shardNetwork
}

// Closed implements env.ConnHandler.
func (d trackingHandler) Closed(conn env.Conn, cause error) {
	delete(d.shard.dialed, conn)
	d.ConnHandler.Closed(conn, cause)
}
