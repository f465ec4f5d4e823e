package server_test

import (
	"errors"
	"regexp"
	"testing"
	"time"

	"odradek/broker"
	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/metadata/record"
	"odradek/dev/testkit/suite"
	"odradek/sim"
	"odradek/sim/server"
)

// members is a cluster without clients.
type members struct {
	*testing.T
	*rig
	node map[kafka.BrokerID]*server.Node
	// formats makes unmount format the empty disks, so that a majority of static voters starts.
	formats bool
}

func newMembers(t *testing.T) *members {
	return &members{T: t, rig: newRig(t, sim.Config{Seed: 1, Log: true}),
		node: map[kafka.BrokerID]*server.Node{}}
}

// eachQuorum runs a test on a static and a dynamic quorum of voters 1 to 3, with broker 4.
func eachQuorum(t *testing.T, test func(m *members, dynamic bool)) {
	for name, dynamic := range map[string]bool{"static": false, "dynamic": true} {
		t.Run(name, func(t *testing.T) {
			m := newMembers(t)
			m.add(dynamic, nodeIDs(1, 2, 3), 1, 2, 3, 4)
			m.agree(3, 1, 2, 3, 4)
			test(m, dynamic)
		})
	}
}

func (m *members) add(joins bool, voters []kafka.BrokerID, ids ...kafka.BrokerID) {
	m.addNodes(server.Config{Cluster: voters, Joins: joins}, ids...)
}

// addNodes is like rig.addNodes, and indexes the nodes.
func (m *members) addNodes(c server.Config, ids ...kafka.BrokerID) {
	for _, c.ID = range ids {
		m.node[c.ID] = m.addNode(c)
	}
}

func (m *members) stop(ids ...kafka.BrokerID) {
	for _, id := range ids {
		m.node[id].KeepDown()
		m.node[id].Kill()
	}
}

func (m *members) start(ids ...kafka.BrokerID) {
	for _, id := range ids {
		m.node[id].ComeBack()
	}
}

func (m *members) wipe(id kafka.BrokerID) { m.emptyDisk(m.node[id]) }

func (m *members) editProperties(id kafka.BrokerID, pattern, replacement string) {
	text, _ := m.node[id].Disk().Contents("meta.properties")
	m.node[id].Disk().Put("meta.properties",
		regexp.MustCompile(pattern).ReplaceAll(text, []byte(replacement)))
}

func (m *members) configure(id kafka.BrokerID, joins bool, voters ...kafka.BrokerID) func() {
	restore, err := m.node[id].Reconfigure(
		func(c *server.Config) { c.Cluster, c.Joins = voters, joins })
	if err != nil {
		m.Fatal(err)
	}
	return restore
}

// agree expects the nodes to serve in one quorum with the given number of voters, and returns its
// epoch.
func (m *members) agree(voters int, ids ...kafka.BrokerID) kafka.LeaderEpoch {
	m.Helper()
	m.world.RunFor(12 * time.Second)
	first := m.node[ids[0]].Quorum()
	for _, id := range ids {
		n := m.node[id]
		q := n.Quorum()
		if q == nil || !n.Serves() {
			m.Fatalf("node %d does not serve: %v %v", id, n.LastWord(), n.Stories())
		}
		if q.ClusterID != first.ClusterID || q.Epoch() != first.Epoch() || len(q.Voters()) != voters ||
			q.HighWatermark() != first.HighWatermark() {
			m.Fatalf("node %d is in epoch %d at offset %d with voters %v; node %d in epoch %d at %d", id,
				q.Epoch(), q.HighWatermark(), q.Voters(), ids[0], first.Epoch(), first.HighWatermark())
		}
	}
	return first.Epoch()
}

// expectMembershipError starts a stopped node once, and expects it to exit without serving.
func (m *members) expectMembershipError(id kafka.BrokerID) {
	m.Helper()
	n := m.node[id]
	m.allowHalt(broker.ErrMembership)
	n.Start()
	m.world.RunWhile(m.world.Now().Plus(10*time.Second), n.Up)
	if n.Up() || n.Serves() || !errors.Is(n.LastWord(), broker.ErrMembership) {
		m.Fatalf("node %d: up %v, served %v, error %v", id, n.Up(), n.Serves(), n.LastWord())
	}
}

func TestMemberDoesNotStartAlone(t *testing.T) {
	suite.LongOnly(t)
	eachQuorum(t, func(m *members, dynamic bool) {
		for _, id := range nodeIDs(2, 4) {
			m.stop(id)
			restore := m.configure(id, false)
			m.expectMembershipError(id)
			m.editProperties(id, `odradek\..*\n`, "") // as in a directory written by Odradek 0.2 or earlier
			m.expectMembershipError(id)
			if !dynamic {
				m.configure(id, true, id)
				m.expectMembershipError(id)
				m.configure(id, false, id)
				m.expectMembershipError(id)
				m.configure(id, false, 1, 2, 3, 4, 5)
				m.expectMembershipError(id)
			}
			restore()
			m.start(id)
		}
		m.agree(3, 1, 2, 3, 4)
	})
}

// Node 1 recovers the quorum alone with --lost-voters, which starts a separate metadata history (a
// fork). The two voters that it declared lost then restart, without knowing a high watermark. They
// must not merge with the fork.
func TestForkAndOriginalStayApart(t *testing.T) {
	suite.LongOnly(t)
	eachQuorum(t, func(m *members, _ bool) {
		m.stop(1, 2, 3)
		m.giveUpVoters(m.node[1], 2, 3)
		m.start(1)
		fork := m.agree(1, 1, 4)
		m.start(2, 3)
		if original := m.agree(3, 2, 3); original >= fork || m.agree(1, 1, 4) != fork {
			m.Fatalf("the original quorum is in epoch %d, the fork began in %d", original, fork)
		}
		m.stop(2, 3)
		for _, id := range nodeIDs(2, 3) {
			m.wipe(id)
			m.configure(id, true, 1, 2, 3)
		}
		m.start(2, 3)
		m.agree(3, 1, 2, 3, 4)
		// node 1 restarts with --lost-voters still set, which must not remove the new voters 2 and 3
		m.stop(1, 2, 3)
		m.start(1)
		m.world.RunFor(5 * time.Second)
		m.start(2, 3)
		m.agree(3, 1, 2, 3, 4)
	})
}

func TestTwoOfFiveVotersRecover(t *testing.T) {
	suite.LongOnly(t)
	for _, dynamic := range []bool{false, true} {
		m, all := newMembers(t), nodeIDs(1, 2, 3, 4, 5)
		m.add(dynamic, all, all...)
		m.agree(5, all...)
		m.stop(all...)
		m.giveUpVoters(m.node[2], 1, 3, 5)
		m.giveUpVoters(m.node[4], 1, 3, 5)
		m.start(2, 4)
		m.agree(2, 2, 4)
		m.start(1, 3, 5)
		m.agree(5, 1, 3, 5)
		m.agree(2, 2, 4)
	}
}

func TestFirstNodeOnNewDisk(t *testing.T) {
	suite.LongOnly(t)
	m := newMembers(t)
	m.add(true, nodeIDs(1, 2, 3), 1, 2, 3)
	m.agree(3, 1, 2, 3)
	m.stop(1)
	m.wipe(1)
	m.start(1)
	if m.agree(3, 1, 2, 3); !m.node[1].Quorum().Votes() {
		t.Fatal("the new disk has not replaced the old one as a voter")
	}
	m.cluster.WaiveMetadataHistory()
	m.stop(1, 2, 3) // with its peers down, node 1 cannot detect the existing cluster
	m.wipe(1)
	m.start(1)
	m.agree(1, 1)
	m.node[1].KeepDown()
	m.start(2, 3)
	if m.agree(3, 2, 3); m.node[1].Up() {
		t.Fatal("node 1 continues as a second cluster")
	}
	m.expectMembershipError(1)
}

func TestSingleNodeKeepsItsHistory(t *testing.T) {
	suite.LongOnly(t)
	m := newMembers(t)
	m.cluster.WaiveMetadataHistory() // nodes 1 and 9 are separate clusters
	m.add(true, nodeIDs(9), 9)
	m.add(false, nil, 1)
	m.agree(1, 9)
	m.stop(1)
	m.configure(1, true, 9, 1) // as if started with --join, pointing at node 9's cluster
	m.expectMembershipError(1)
	m.configure(1, false, 1, 2, 3)
	m.expectMembershipError(1)
	m.configure(1, false, 1)
	m.start(1)
	m.add(false, nodeIDs(1), 2)
	m.agree(1, 1, 2)
	m.stop(1)
	m.configure(1, false, 1, 3, 4)
	m.expectMembershipError(1)
}

// The directories have the contents that `kafka-storage format --initial-controllers` creates.
func TestInitialControllers(t *testing.T) {
	m, ids := newMembers(t), nodeIDs(1, 2, 3)
	m.add(true, ids, ids...)
	m.stop(ids...)
	voters := &record.Voters{}
	for _, id := range ids {
		name, host, port := m.node[id].Controllers()
		voters.Voters = append(voters.Voters, record.VoterNode{KRaftMax: 1,
			Voter:     record.Voter{ID: id, DirectoryID: record.UUID{byte(id)}},
			Endpoints: []record.Endpoint{{Name: name, Host: host, Port: port}}})
	}
	b := batch.NewBuilder().Control()
	for _, c := range []record.Control{&record.SnapshotHeader{}, &record.KRaftVersion{Level: 1},
		voters, &record.SnapshotFooter{}} {
		b.Append(1, record.AppendControlKey(nil, c), record.AppendControl(nil, c))
	}
	snapshot := b.Build()
	for _, id := range ids {
		m.wipe(id)
		m.configure(id, true, id%3+1, id)
		disk := m.node[id].Disk()
		disk.Put("__cluster_metadata-0/00000000000000000000-0000000000.checkpoint", snapshot)
		disk.Put("meta.properties", []byte("version=1\ncluster.id=formatted\nnode.id="+
			string(rune('0'+id))+"\ndirectory.id="+kafka.TopicID{byte(id)}.String()))
	}
	m.start(ids...)
	m.add(true, ids, 4)
	if m.agree(3, 1, 2, 3, 4); len(m.node[4].Quorum().Sets) == 0 {
		t.Error("the initial voters were not replicated")
	}
}

// Odradek 0.2 and earlier let a cluster member run alone without recording that in meta.properties.
// Such a node must not be able to rejoin its cluster.
func TestUnrecordedForkCannotReturn(t *testing.T) {
	suite.LongOnly(t)
	eachQuorum(t, func(m *members, _ bool) {
		m.stop(1, 2, 3)
		n, restore := m.node[3], m.configure(3, false)
		runAlone := func() {
			n.Start()
			if m.world.RunFor(3 * time.Second); !n.Serves() {
				m.Fatal(n.LastWord())
			}
			n.Kill()
		}
		m.giveUpVoters(n, 1, 2, 4)
		runAlone()
		n.Lost = nil
		m.editProperties(3, `odradek\..*\n`, "")
		restore()
		m.expectMembershipError(3)
		m.configure(3, false)
		runAlone()
	})
}
