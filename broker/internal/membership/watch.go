package membership

import (
	"fmt"

	"odradek/core/kafka"
	"odradek/core/task"
)

// watchMembership keeps the recorded peers current, and halts a node that has bootstrapped a second
// cluster by mistake.
func (m *Member) watchMembership(t *task.Task) {
	for ; !m.Stopping; t.Sleep(kafka.Milliseconds(m.Node.Cluster.FetchMs) / 4) {
		state := m.identity.member
		if m.cluster.IsPublishing() { // before publishing starts, the metadata may be far behind
			state.peers = m.currentPeers()
			state.outlived = joinIDs(m.lost)
		}
		displaced := m.isDisplaced()
		switch {
		case displaced:
			state.origin = originDisplaced
		case state.origin == "", state.origin != originJoined && len(state.peers) > 0:
			state.origin = originConfigured
		}
		if err := m.saveMembership(t, state); err != nil {
			m.DiskFailed(err) // if the disk is full, the next iteration retries
		}
		if displaced {
			m.Abort(m.errDisplaced())
			return
		}
	}
}

func (m *Member) currentPeers() []kafka.BrokerID {
	ids := voterIDs(m.cluster.Quorum().Voters())
	for b := range m.cluster.LoadedImage().Brokers() {
		if !b.Fenced || !m.identity.member.hasLost(b.ID) {
			ids = append(ids, b.ID)
		}
	}
	return m.otherIDs(ids)
}

// misaddressedMax is how many quorum requests meant for a voter with another directory ID the node
// tolerates; see isDisplaced.
const misaddressedMax = 2

// isDisplaced reports whether this node has founded a cluster that no other node has joined, while
// a quorum keeps addressing it as one of its voters.
func (m *Member) isDisplaced() bool {
	origin := m.identity.member.origin
	return (origin == originFounded || origin == originDisplaced) &&
		m.cluster.Quorum().Misaddressed() > misaddressedMax && len(m.currentPeers()) == 0
}

func (m *Member) errDisplaced() error {
	return fmt.Errorf("%w: this node founded cluster %s on an empty directory, but another cluster "+
		"has voter %d at this address. Move the log directory aside and start with --join and one of "+
		"that cluster's nodes, or give this node other ports", ErrMembership, m.ClusterID,
		m.Node.NodeID)
}

// Watch starts the background membership checks. If an earlier run found the node displaced (see
// isDisplaced), Watch then waits long enough for the other cluster's requests to arrive again. A
// displaced node thus halts after every restart, before it acknowledges any write.
func (m *Member) Watch(t *task.Task, cluster Cluster) {
	m.cluster = cluster
	m.World.Loop.Spawn("watch the membership", m.watchMembership)
	if m.joins == nil && len(m.Node.Cluster.Bootstrap) > 0 {
		m.World.Loop.Spawn("check the bootstrap servers", m.watchBootstrapCluster)
	}
	if m.identity.member.origin == originDisplaced {
		t.Sleep(2 * misaddressedMax * kafka.Milliseconds(m.Node.Cluster.FetchMs))
	}
}
