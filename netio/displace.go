package netio

import (
	"container/list"
	"net/netip"
	"slices"
	"time"

	"odradek/core/kafka"
)

// displaceAge is how long an unauthenticated connection keeps its place on a node that is full.
const displaceAge = 250 * time.Millisecond

// displaceable is a connection that gives its place to a new one when the node is full: one whose
// TLS handshake has not started, or that is under the initial frame limit. Otherwise anybody could
// keep all clients out with idle connections.
type displaceable struct {
	since kafka.Instant
	// end closes the connection and takes it out of Shard.displaceable.
	end func()
}

func (s *Shard) addDisplaceable(end func()) *list.Element {
	return s.displaceable.PushBack(displaceable{s.loop.Now(), end})
}

// displace ends the shard's oldest displaceable connection, and reports whether there was one.
func (s *Shard) displace() bool {
	if s.displaceable.Len() == 0 {
		return false
	}
	oldest := s.displaceable.Front().Value.(displaceable)
	if s.loop.Now().Since(oldest.since) < displaceAge {
		return false
	}
	oldest.end()
	s.notifyAllClosed() // which frees its place
	return true
}

// seekingMax is for how many connections of a listener other shards look for room at a time. They
// have descriptors that no limit counts yet.
const seekingMax = 32

// seekingLimit is seekingMax, or less on a node with few descriptors.
func (all *listeners) seekingLimit() int {
	if all.nodeMax > 0 {
		return min(seekingMax, max(all.nodeMax/8, 8))
	}
	return seekingMax
}

// take admits a connection that was just accepted, or refuses it.
func (l *listener) take(fd socket, peer netip.AddrPort) {
	g := l.group
	full := l.admitOrDisplace(peer)
	switch {
	case full == nil:
		l.assign(fd, peer)
	case isOwnLimit(full) || int(g.seeking.Load()) >= g.owner.seekingLimit():
		l.reject(fd, full)
	default:
		g.owner.mutex.Lock()
		others := slices.DeleteFunc(slices.Clone(g.members), func(m *listener) bool { return m == l })
		g.owner.mutex.Unlock()
		g.seeking.Add(1)
		l.seekRoom(others, fd, peer, full)
	}
}

// seekRoom asks one shard after the other to displace a connection for a new one. One shard accepts
// for all, and has only its share of the displaceable ones.
func (l *listener) seekRoom(others []*listener, fd socket, peer netip.AddrPort, full error) {
	for i, next := range others {
		asked := next.shard.Post(func() {
			if full := next.admitOrDisplace(peer); full != nil {
				next.seekRoom(others[i+1:], fd, peer, full)
				return
			}
			next.group.seeking.Add(-1)
			next.assign(fd, peer)
		})
		if asked {
			return
		}
	}
	l.group.seeking.Add(-1)
	l.reject(fd, full)
}

// admitOrDisplace counts a connection, in the place of one of this shard if the node is full. The
// error says why there are enough.
func (l *listener) admitOrDisplace(peer netip.AddrPort) error {
	full := l.group.owner.admit(l.options.Listener, peer.Addr())
	if full != nil && !isOwnLimit(full) && l.shard.displace() {
		return l.group.owner.admit(l.options.Listener, peer.Addr())
	}
	return full
}

// reject closes a connection that was not admitted.
func (l *listener) reject(fd socket, full error) {
	closeSocket(fd)
	l.shard.node.reportRefused(full)
}
