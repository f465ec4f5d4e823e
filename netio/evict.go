package netio

import (
	"container/list"
	"net/netip"
	"slices"
	"time"

	"odradek/core/kafka"
)

// evictionAgeMin is how old an unauthenticated connection must be before a node at its connection
// limit may evict it.
const evictionAgeMin = 250 * time.Millisecond

// evictable is an unauthenticated connection, which a node at its connection limit may close to
// admit a new one. A connection counts as unauthenticated if its TLS handshake has not started, or
// if Options.InitialFrameBytesMax still applies to it. Without eviction, an attacker could lock out
// all clients with idle connections.
type evictable struct {
	since kafka.Instant
	// end closes the connection and removes it from Shard.evictable.
	end func()
}

func (s *Shard) addEvictable(end func()) *list.Element {
	return s.evictable.PushBack(evictable{s.loop.Now(), end})
}

// evictOldest closes the shard's oldest evictable connection, unless it is younger than
// evictionAgeMin. It reports whether it closed one.
func (s *Shard) evictOldest() bool {
	if s.evictable.Len() == 0 {
		return false
	}
	oldest := s.evictable.Front().Value.(evictable)
	if s.loop.Now().Since(oldest.since) < evictionAgeMin {
		return false
	}
	oldest.end()
	s.notifyAllClosed() // so that the caller's retry sees the lower connection count
	return true
}

// pendingEvictionsMax bounds a listener's new connections that wait for an eviction on another
// shard. They hold descriptors, but do not yet count towards any connection limit.
const pendingEvictionsMax = 32

// pendingEvictionsLimit returns pendingEvictionsMax, or less on a node with few descriptors.
func (all *listeners) pendingEvictionsLimit() int {
	if all.nodeMax > 0 {
		return min(pendingEvictionsMax, max(all.nodeMax/8, 8))
	}
	return pendingEvictionsMax
}

// handleAccepted admits or rejects a newly accepted connection.
func (l *listener) handleAccepted(fd socket, peer netip.AddrPort) {
	g := l.group
	limitErr := l.admitOrEvict(peer)
	switch {
	case limitErr == nil:
		l.assign(fd, peer)
	case isHostOrListenerLimit(limitErr) ||
		int(g.pendingEvictions.Load()) >= g.owner.pendingEvictionsLimit():
		l.reject(fd, limitErr)
	default:
		g.owner.mutex.Lock()
		others := slices.DeleteFunc(slices.Clone(g.members), func(m *listener) bool { return m == l })
		g.owner.mutex.Unlock()
		g.pendingEvictions.Add(1)
		l.evictOnOtherShards(others, fd, peer, limitErr)
	}
}

// evictOnOtherShards asks the other shards in turn to evict a connection, until one makes room for
// the new one. This is needed because each shard can evict only its own connections.
func (l *listener) evictOnOtherShards(others []*listener, fd socket, peer netip.AddrPort,
	limitErr error) {
	for i, next := range others {
		posted := next.shard.Post(func() {
			if limitErr := next.admitOrEvict(peer); limitErr != nil {
				next.evictOnOtherShards(others[i+1:], fd, peer, limitErr)
				return
			}
			next.group.pendingEvictions.Add(-1)
			next.assign(fd, peer)
		})
		if posted {
			return
		}
	}
	l.group.pendingEvictions.Add(-1)
	l.reject(fd, limitErr)
}

// admitOrEvict counts a new connection. If the node is full, it evicts one of this shard's
// connections and retries. The error names the exceeded limit.
func (l *listener) admitOrEvict(peer netip.AddrPort) error {
	limitErr := l.group.owner.admit(l.options.Listener, peer.Addr())
	if limitErr != nil && !isHostOrListenerLimit(limitErr) && l.shard.evictOldest() {
		return l.group.owner.admit(l.options.Listener, peer.Addr())
	}
	return limitErr
}

// reject closes a connection that was not admitted. Its client thus fails fast instead of waiting.
func (l *listener) reject(fd socket, limitErr error) {
	closeSocket(fd)
	l.shard.node.reportRejected(limitErr)
}
