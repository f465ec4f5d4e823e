package server_test

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/task"
	"odradek/core/wire"
	"odradek/dev/testkit/suite"
	"odradek/sim"
	"odradek/sim/client"
	"odradek/sim/cluster"
	"odradek/sim/server"
)

const (
	historyFile = "odradek.quorum-history"
	metadataDir = "__cluster_metadata-0"
)

// historyCase is a cluster configuration for the tests of metadata histories. The cluster ID is
// fixed, so a quorum that restarts on empty disks creates a second history with the same ID.
type historyCase struct {
	dynamic, snapshots bool
	// fromKafka simulates Apache Kafka: directories lack the history file, and peers do not report
	// which history they have.
	fromKafka bool
}

// untaggedNetwork makes a node's peers respond as Apache Kafka would, without reporting their
// metadata history. It does so by setting a replica ID in the Fetch requests that probe for the
// history.
type untaggedNetwork struct{ env.Network }

type untaggedConn struct{ env.Conn }

func (n untaggedNetwork) Dial(t *task.Task, to env.Address, o env.Options, handler env.ConnHandler,
	deadline kafka.Instant) (env.Conn, error) {
	conn, err := n.Network.Dial(t, to, o, handler, deadline)
	return untaggedConn{conn}, err
}

func (c untaggedConn) Send(chunks []env.Chunk) {
	header, body, _ := wire.ParseRequestHeader(chunks[0].Bytes[4:])
	q := &kmsg.FetchRequest{Version: header.Version}
	if header.Key == wire.KeyFetch && q.ReadFrom(body) == nil && q.ReplicaState.ID < 0 {
		q.ReplicaState.ID = 999
		format := kmsg.NewRequestFormatter(kmsg.FormatterClientID(string(header.ClientID)))
		chunks = []env.Chunk{{Bytes: format.AppendRequest(nil, q, header.CorrelationID)}}
	}
	c.Conn.Send(chunks)
}

func (c historyCase) start(t *testing.T, voters []kafka.BrokerID, ids ...kafka.BrokerID) *members {
	m := newMembers(t)
	m.formats = !c.dynamic && len(voters) > 1
	settings := server.Config{Cluster: voters, Joins: c.dynamic}
	if c.snapshots {
		settings.Settings.Flags = []config.Entry{{Name: config.MetadataSnapshotBytes, Value: "300"}}
	}
	if c.fromKafka {
		settings.Boots = func(w *env.World) { w.Network = untaggedNetwork{w.Network} }
	}
	m.addNodes(settings, ids...)
	for _, n := range m.all {
		n.ClusterID = "fixedByTheDeployment0A"
	}
	if len(voters) == 1 {
		// list the node as its own voter: without a voter list it would run standalone
		m.configure(voters[0], c.dynamic, voters[0])
	}
	m.agree(len(voters), ids...)
	return m
}

func eachHistoryCase(t *testing.T, test func(*testing.T, historyCase)) {
	for i := range suite.Size(1, 8) {
		c := historyCase{i&1 != 0, i&2 != 0, i&4 != 0}
		t.Run(fmt.Sprintf("%+v", c), func(t *testing.T) { test(t, c) })
	}
}

func (m *members) createTopic(name string, on kafka.BrokerID) {
	m.beginCreation(name, on)
	m.world.RunFor(time.Second)
	m.hasTopic(name, on)
}

func (m *members) beginCreation(name string, on kafka.BrokerID) {
	m.spawn(func(t *task.Task, w *env.World, _ *client.Client) {
		of := client.New(m.options(w), m.node[on].Address())
		defer of.Close()
		mustConnect(func() *client.Conn { return of.Any(t) }).Call(t, creation(name, int32(on)))
	})
}

func (m *members) hasTopic(name string, on kafka.BrokerID) {
	m.Helper()
	if n := m.node[on]; n.Replica(name, 0) == nil {
		m.Fatalf("node %d lacks topic %s: %v", on, name, n.Disk().Names(""))
	}
}

// files returns the contents of a node's files whose paths begin with prefix.
func (m *members) files(id kafka.BrokerID, prefix string) map[string][]byte {
	all := cluster.CopyFiles(m.node[id].Disk())
	maps.DeleteFunc(all, func(name string, _ []byte) bool { return !strings.HasPrefix(name, prefix) })
	return all
}

// unmount stops nodes and empties their disks, so that they begin a second history. The returned
// function stops them again and restores the disks.
func (m *members) unmount(ids ...kafka.BrokerID) (remount func()) {
	m.cluster.WaiveMetadataHistory()
	m.stop(ids...)
	var restores []func()
	for _, id := range ids {
		restores = append(restores, m.backUpDisk(m.node[id]))
		m.wipe(id)
		if m.formats {
			cluster.FormatDisk(m.node[id])
		}
	}
	return func() {
		m.stop(ids...)
		for _, restore := range restores {
			restore()
		}
	}
}

// stopsUnchanged expects a node to exit with ErrMetadataHistory, leaving its metadata log and
// partitions unchanged.
func (m *members) stopsUnchanged(id kafka.BrokerID) {
	m.Helper()
	n := m.node[id]
	records := func() map[string][]byte {
		all := m.files(id, metadataDir)
		maps.DeleteFunc(all, func(name string, _ []byte) bool {
			return !strings.HasSuffix(name, ".log") && !strings.HasSuffix(name, ".checkpoint")
		})
		return all
	}
	before := records()
	if n.KeepDown(); !n.Up() {
		n.Start()
	}
	m.world.RunWhile(m.world.Now().Plus(30*time.Second), n.Up)
	if n.Up() || !errors.Is(n.LastWord(), broker.ErrMetadataHistory) {
		m.Fatalf("node %d: up %v, error %v, %v", id, n.Up(), n.LastWord(), n.Stories())
	}
	if !maps.EqualFunc(before, records(), bytes.Equal) ||
		strings.Contains(fmt.Sprint(n.Disk().Names("")), "-stray") {
		m.Fatalf("node %d has changed its directory: %v", id, n.Disk().Names(""))
	}
}

func TestEmptyMajorityDoesNotOverwriteMetadata(t *testing.T) {
	suite.LongOnly(t)
	eachHistoryCase(t, func(t *testing.T, c historyCase) {
		m := c.start(t, nodeIDs(1, 2, 3), 1, 2, 3, 4)
		m.createTopic("orders", 3)
		m.createTopic("payments", 4)
		m.stop(3, 4)
		remount := m.unmount(1, 2)
		m.start(1, 2)
		m.world.RunFor(5 * time.Second)
		// restart repeatedly, so that the second history gets the longer log and the higher epoch
		for range 4 {
			m.stop(1, 2)
			m.start(1, 2)
			m.world.RunFor(5 * time.Second)
		}
		for _, id := range nodeIDs(3, 4) {
			if c.fromKafka {
				m.node[id].Disk().RemoveAll(historyFile)
			}
			state := m.files(id, metadataDir+"/quorum-state")
			m.stopsUnchanged(id)
			m.stopsUnchanged(id)
			after := m.files(id, metadataDir+"/quorum-state")
			if !c.fromKafka && !maps.EqualFunc(state, after, bytes.Equal) {
				t.Errorf("node %d has changed its election state", id)
			}
		}
		remount()
		m.start(1, 2, 3, 4)
		m.agree(3, 1, 2, 3, 4)
		m.hasTopic("orders", 3)
		m.hasTopic("payments", 4)
	})
}

// Both histories have epoch 1, led by node 1, and the second is longer. The usual log divergence
// check therefore finds nothing, but the broker must still reject the second history.
func TestRunningBrokerRejectsCoincidingHistory(t *testing.T) {
	suite.LongOnly(t)
	eachHistoryCase(t, func(t *testing.T, c historyCase) {
		m := c.start(t, nodeIDs(1), 1, 2)
		m.createTopic("orders", 2)
		m.world.PartitionLink(m.node[1].Node, m.node[2].Node)
		remount := m.unmount(1)
		m.start(1)
		m.agree(1, 1)
		for i := range 6 {
			m.createTopic(fmt.Sprint("other-", i), 1)
		}
		m.world.RepairLink(m.node[1].Node, m.node[2].Node)
		m.stopsUnchanged(2)
		remount()
		m.start(1, 2)
		m.agree(1, 1, 2)
		m.hasTopic("orders", 2)
	})
}

func TestSecondHistoryYieldsToTheMajority(t *testing.T) {
	suite.LongOnly(t)
	m := historyCase{}.start(t, nodeIDs(1, 2, 3), 1, 2, 3)
	m.stop(3)
	remount, _ := m.unmount(1), m.unmount(2)
	m.start(1, 2)
	m.agree(3, 1, 2)
	remount()
	m.start(1, 3)
	m.stopsUnchanged(2)
	m.agree(3, 1, 3)
}

// Node 3 lacks a committed topic, so the two voters with empty disks must elect neither node 3 nor
// each other.
func TestEmptyVotersElectNoLeader(t *testing.T) {
	suite.LongOnly(t)
	m := historyCase{}.start(t, nodeIDs(1, 2, 3), 1, 2, 3)
	m.stop(3)
	m.agree(3, 1, 2)
	m.createTopic("orders", 1)
	remount := m.unmount(1, 2)
	m.start(3, 1, 2)
	m.world.RunFor(10 * time.Second)
	for _, n := range m.node {
		if n.Quorum().HasLeader() {
			t.Fatalf("%s has a leader", n.Name())
		}
	}
	remount()
	m.start(1, 2)
	m.agree(3, 1, 2, 3)
	m.hasTopic("orders", 1)
}

// Two voters restart from old copies of their disks, and continue without a committed topic. The
// third voter must exit instead of truncating its log.
func TestCommittedTailIsNotTruncated(t *testing.T) {
	suite.LongOnly(t)
	m := historyCase{}.start(t, nodeIDs(1, 2, 3), 1, 2, 3)
	rollBack := m.unmount(1, 2)
	rollBack()
	m.start(1, 2)
	m.agree(3, 1, 2, 3)
	m.createTopic("orders", 3)
	m.stop(3)
	rollBack()
	for range 3 {
		m.stop(1, 2)
		m.start(1, 2)
		m.agree(3, 1, 2)
	}
	m.stopsUnchanged(3)
}

func TestUncommittedFirstEpochIsNoHistory(t *testing.T) {
	m := newMembers(t)
	m.add(false, nodeIDs(1, 2, 3), 1, 2, 3)
	var first *server.Node
	m.world.RunWhile(m.world.Now().Plus(10*time.Second), func() bool {
		for _, n := range m.node {
			if q := n.Quorum(); q != nil && q.Leads() {
				first = n
			}
		}
		return first == nil
	})
	for _, n := range m.node {
		m.world.PartitionLink(first.Node, n.Node)
	}
	m.world.RunFor(5 * time.Second)
	if q := first.Quorum(); q.Log.FlushedEndOffset() == 0 || q.HighWatermark() > 0 {
		t.Fatal("the first leader should have only uncommitted records")
	}
	first.Kill()
	for _, n := range m.node {
		m.world.RepairLink(first.Node, n.Node)
	}
	if m.agree(3, 1, 2, 3); first.LastWord() != nil {
		t.Error(first.LastWord())
	}
}

// All nodes lose their metadata disks but keep their data directories, and must refuse to start.
// That includes node 3, which has no partitions: if it registered with a new quorum, its directory
// ID would appear in both the old and the new metadata history.
func TestDataDirectoriesOutliveMissingMetadataDisks(t *testing.T) {
	suite.LongOnly(t)
	m, ids := newMembers(t), nodeIDs(1, 2, 3)
	m.add(false, ids, ids...)
	for _, n := range m.node {
		n.LogDirs = []sim.LogDir{n.AddDisk("/data")}
	}
	m.agree(3, ids...)
	for _, id := range ids[:2] {
		m.createTopic(fmt.Sprint("orders-", id), id)
	}
	remount := m.unmount(ids...)
	m.start(ids...)
	m.world.RunFor(10 * time.Second)
	for _, n := range m.node {
		if n.Serves() || !errors.Is(n.LastWord(), broker.ErrMetadataHistory) {
			t.Fatalf("%s: serves %v, error %v", n.Name(), n.Serves(), n.LastWord())
		}
	}
	remount()
	m.start(ids...)
	m.agree(3, ids...)
	// unlike losing all metadata disks, losing one at a time is recoverable
	for _, id := range ids[1:] {
		m.unmount(id)
		m.start(id)
		m.agree(3, ids...)
	}
	for _, id := range ids[:2] {
		m.hasTopic(fmt.Sprint("orders-", id), id)
	}
}
