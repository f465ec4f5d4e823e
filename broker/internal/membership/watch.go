package membership

import (
	"fmt"

	"odradek/core/kafka"
	"odradek/core/task"
)

// watchMembership keeps the recorded peers current, and halts a node that has bootstrapped a second
// cluster by mistake.
func (s *Member) watchMembership(t *task.Task) {
	for ; !s.Stopping; t.Sleep(kafka.Milliseconds(s.Node.Cluster.FetchMs) / 4) {
		m := s.identity.member
		if s.cluster.IsPublishing() { // before that, the metadata may be far behind
			m.peers = s.currentPeers()
		}
		displaced := s.isDisplaced()
		switch {
		case displaced:
			m.origin = originDisplaced
		case m.origin == "", m.origin != originJoined && len(m.peers) > 0:
			m.origin = originConfigured
		}
		if err := s.saveMembership(t, m); err != nil {
			s.DiskFailed(err) // a full disk is retried
		}
		if displaced {
			s.Refuse(s.errDisplaced())
			return
		}
	}
}

func (s *Member) currentPeers() []kafka.BrokerID {
	ids := voterIDs(s.cluster.Quorum().Voters())
	for b := range s.cluster.LoadedImage().Brokers() {
		if !b.Fenced || !s.identity.member.hasLost(b.ID) {
			ids = append(ids, b.ID)
		}
	}
	return s.otherIDs(ids)
}

// misaddressedMax is how many requests for another directory are tolerated as strays.
const misaddressedMax = 2

// isDisplaced reports whether this node has founded a cluster that no other node has joined, while
// a quorum keeps addressing it as one of its voters.
func (s *Member) isDisplaced() bool {
	origin := s.identity.member.origin
	return (origin == originFounded || origin == originDisplaced) &&
		s.cluster.Quorum().Misaddressed() > misaddressedMax && len(s.currentPeers()) == 0
}

func (s *Member) errDisplaced() error {
	return fmt.Errorf("%w: this node founded cluster %s on an empty directory, but another cluster "+
		"has voter %d at this address. Move the log directory aside and start with --join and one of "+
		"that cluster's nodes, or give this node other ports", ErrMembership, s.ClusterID,
		s.Node.NodeID)
}

// Watch starts the background membership checks. A previously displaced node waits for the other
// cluster's requests, so that a restart loop acknowledges no writes.
func (s *Member) Watch(t *task.Task, cluster Cluster) {
	s.cluster = cluster
	s.World.Loop.Spawn("watch the membership", s.watchMembership)
	if s.joins == nil && len(s.Node.Cluster.Bootstrap) > 0 {
		s.World.Loop.Spawn("check the bootstrap servers", s.watchBootstrapCluster)
	}
	if s.identity.member.origin == originDisplaced {
		t.Sleep(2 * misaddressedMax * kafka.Milliseconds(s.Node.Cluster.FetchMs))
	}
}
