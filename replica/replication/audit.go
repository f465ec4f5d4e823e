package replication

import (
	"errors"
	"fmt"
	"slices"

	"odradek/replica"
	"odradek/replica/partitions"
)

// CheckIdle returns an error if the ISR sweep or a fetcher skips a partition that needs it. The
// simulator calls it between turns.
func (m *Manager) CheckIdle(hosted *partitions.Hosted) error {
	if m.Node.Cluster == nil || m.Stopping {
		return nil
	}
	p := m.stateOf(hosted)
	switch {
	case p.Role() == replica.Follower:
		return p.auditFetcher()
	case p.fetcher != nil:
		return errors.New("it has a fetcher, but is no follower")
	case p.Leads():
		return p.auditSweep()
	}
	return nil
}

func (p *partition) auditSweep() error {
	if p.sweep != nil && p.sweep.listed {
		return nil
	}
	for _, id := range p.ISR() {
		_, end, fetched := p.FollowerLog(id)
		if id != p.manager.Node.NodeID && (!fetched || end < p.Log.LogEndOffset()) {
			return fmt.Errorf("follower %d lags, but the ISR sweep skips the partition", id)
		}
	}
	return nil
}

// auditFetcher compares a follower's log with the position that its leader's fetch session has.
func (p *partition) auditFetcher() error {
	if p.Log.Failed() != nil || p.Truncating {
		return nil
	}
	f := p.fetcher
	if f == nil || f.leader != p.Leader() || !slices.Contains(p.manager.fetchers, f) {
		return fmt.Errorf("no fetcher replicates it from its leader %d", p.Leader())
	}
	e, known := f.session.entries.Get(p.Partition)
	if !known {
		return errors.New("the fetcher's session lacks it")
	}
	if e.marked || f.session.id == 0 {
		return nil // the next request visits it
	}
	if e.requested.leaderEpoch != p.Epoch() || e.requested.logStart != p.Log.FlushedStartOffset() ||
		e.requested.offset != max(p.Log.FlushedEndOffset(), p.leaderStart) {
		return fmt.Errorf("its durable log is [%d, %d), but the fetcher's session keeps %+v",
			p.Log.FlushedStartOffset(), p.Log.FlushedEndOffset(), e.requested)
	}
	return nil
}
