package netio

import (
	"container/list"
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
	s.sayGoodbyes() // which frees its place
	return true
}
