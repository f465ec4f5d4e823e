package replication

import (
	"fmt"

	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/replica"
	"odradek/replica/partitions"
)

// A fetcher visits only the partitions that are marked as changed in its session. A partition is
// marked when its assignment or log start offset changes, and when a response lists it. It stays
// marked while its next fetch depends on the clock, for example while it is paused or throttled.

// AssignmentChanged moves a partition to the fetcher of its leader, or out of its fetcher if it is
// no longer a follower. Call UpdateFetchers after a series of changes.
func (m *Manager) AssignmentChanged(hosted *partitions.Hosted) {
	if m.Node.Cluster == nil || m.Stopping {
		return
	}
	h := m.stateOf(hosted)
	if h.fetcher != nil {
		h.markChanged()
		h.fetcher.followed--
		h.fetcher = nil
		h.unwatchStart()
	}
	if h.Role() != replica.Follower || h.Log.Failed() != nil {
		return
	}
	h.fetcher = m.fetcherOf(h.Leader())
	h.fetcher.followed++
	h.watchLogStart()
	h.markChanged()
	if h.followed != h.Epoch() {
		h.followed, h.fetcher.added = h.Epoch(), true
	}
}

// watchLogStart marks the partition whenever its durable log start offset changes. A follower of a
// tiered topic also deletes records without a response from its leader.
func (p *partition) watchLogStart() {
	seen := p.Log.FlushedStartOffset()
	p.unwatchStart = p.Log.OnFlushed(func() {
		if start := p.Log.FlushedStartOffset(); start != seen {
			seen = start
			p.markChanged()
		}
	})
}

// markChanged makes the partition's fetcher, if any, visit it before the next request.
func (p *partition) markChanged() {
	if p.fetcher != nil {
		p.fetcher.session.mark(p.Partition)
	}
}

// fetcherOf returns the fetcher for a leader, and starts one if necessary.
func (m *Manager) fetcherOf(leader kafka.BrokerID) *fetcher {
	for _, f := range m.fetchers {
		if f.leader == leader {
			return f
		}
	}
	f := &fetcher{manager: m, leader: leader, session: newFetchSession(), sizer: m.newFetchSizer()}
	m.fetchers = append(m.fetchers, f)
	m.World.Loop.SpawnIn(task.Priority, fmt.Sprint("follow broker ", leader), f.run)
	return f
}

// UpdateFetchers ends the long polls of fetchers that have new partitions, so that the new
// partitions are fetched promptly. An Apache Kafka leader ignores the wake-up, and responds within
// replica.fetch.wait.max.ms.
func (m *Manager) UpdateFetchers() {
	for _, f := range m.fetchers {
		if f.added && f.leaderRestarted() {
			f.peer.Interrupt() // the old connection may be half-open, and would then only time out
		}
		if f.added && f.inFlight {
			m.World.Trace.Sometimes("a follower ends a long poll and keeps its session", true)
			f.added = false
			f.peer.Wake()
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
		bytesMax = f.sizer.partition.bytes // keep responses small, since one can overdraw a throttle
	}
	return fetchPlan{fetch: true, state: h.fetchState(bytesMax),
		revisit: h.isFollowerThrottled() || h.savesSpace() || h.awaitsCommit()}
}
