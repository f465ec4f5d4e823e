package replication

import (
	"fmt"

	"odradek/broker/internal/partitions"
	"odradek/core/kafka"
	"odradek/replica"
)

// A fetcher visits only the partitions that are marked as changed in its session. A partition is
// marked when its assignment changes and when a response lists it. It stays marked while its next
// fetch depends on the clock, for example while it is paused or throttled.

// reconnectPartitionsMax is the largest session that is discarded to end a long poll.
const reconnectPartitionsMax = 1024

// AssignmentChanged moves a partition to the fetcher of its leader, or out of its fetcher if it is
// no longer a follower. Call UpdateFetchers after a series of changes.
func (s *Manager) AssignmentChanged(hosted *partitions.Hosted) {
	if s.Node.Cluster == nil || s.Stopping {
		return
	}
	h := s.of(hosted)
	if h.fetcher != nil {
		h.markChanged()
		h.fetcher.followed--
		h.fetcher = nil
	}
	if h.Role() != replica.Follower || h.Log.Failed() != nil {
		return
	}
	h.fetcher = s.fetcherOf(h.Leader())
	h.fetcher.followed++
	h.markChanged()
	if h.followed != h.Epoch() {
		h.followed, h.fetcher.added = h.Epoch(), true
	}
}

// markChanged makes the partition's fetcher, if any, visit it before the next request.
func (h *partition) markChanged() {
	if h.fetcher != nil {
		h.fetcher.session.mark(h.Partition)
	}
}

// fetcherOf returns the fetcher for a leader, and starts one if necessary.
func (s *Manager) fetcherOf(leader kafka.BrokerID) *fetcher {
	for _, f := range s.fetchers {
		if f.leader == leader {
			return f
		}
	}
	f := &fetcher{manager: s, leader: leader, session: newFetchSession(), sizer: s.newFetchSizer()}
	s.fetchers = append(s.fetchers, f)
	s.World.Loop.Spawn(fmt.Sprint("follow broker ", leader), f.run)
	return f
}

// UpdateFetchers ends the long polls that delay the first fetch of a partition. Reconnecting does
// so with any leader, but costs a full fetch. A large session is kept instead, and a leader that
// ignores peer.Peer.Wake responds within replica.fetch.wait.max.ms.
func (s *Manager) UpdateFetchers() {
	for _, f := range s.fetchers {
		if f.added && f.leaderRestarted() {
			f.peer.Interrupt() // a handshake or fetch on a half-open connection would only time out
		}
		if !f.added || !f.inFlight {
			continue
		}
		f.added = false
		keep := f.followed > s.World.Limit("partitions of a discarded fetch session", 1,
			reconnectPartitionsMax)
		s.World.Trace.Sometimes("a follower ends a long poll and keeps its session", keep)
		if keep {
			f.peer.Wake()
		} else {
			f.peer.Interrupt()
		}
	}
}

// leaderRestarted reports whether the leader has registered again since the fetcher located it.
func (f *fetcher) leaderRestarted() bool {
	b := f.manager.Image.Broker(f.leader)
	return f.peer != nil && b != nil && b.Epoch != f.registration.Epoch
}

// partition returns a partition if this fetcher replicates it, and nil otherwise.
func (f *fetcher) partition(id kafka.TopicPartition) *partition {
	h := f.manager.get(id)
	if h == nil || h.fetcher != f || h.Retired || h.Log.Failed() != nil {
		return nil
	}
	return h
}

// plan decides how the next request treats a changed partition.
func (f *fetcher) plan(id kafka.TopicPartition, bytesMax int) fetchPlan {
	h := f.partition(id)
	switch {
	case h == nil:
		return fetchPlan{}
	case h.mustDelayFetch():
		return fetchPlan{revisit: true}
	case h.isFollowerThrottled() || h.isThrottledByLeader() || h.savesSpace():
		bytesMax = f.sizer.partition.bytes // a throttle can be overdrawn by one response
	}
	return fetchPlan{fetch: true, state: h.fetchState(bytesMax),
		revisit: h.isFollowerThrottled() || h.savesSpace() || h.awaitsCommit()}
}
