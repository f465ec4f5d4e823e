package server_test

import (
	"bytes"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"odradek/controller/raft"
	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/dev/testkit/suite"
	"odradek/sim/cluster"
	"odradek/sim/disk"
	"odradek/sim/server"
)

const (
	metadataSegment = metadataDir + "/00000000000000000000.log"
	quorumState     = metadataDir + "/quorum-state"
	lossFile        = "odradek.metadata-recovery"
)

// corruptFile corrupts a file in one of the ways that corruptionKinds lists.
func corruptFile(d *disk.Disk, name, kind string) {
	text, _ := d.Contents(name)
	switch kind {
	case "empty":
		d.Put(name, nil)
	case "truncated":
		d.Put(name, text[:len(text)/2])
	case "flipped":
		text[len(text)-3] ^= 1
		d.Put(name, text)
	case "missing":
		d.RemoveAll(name)
	}
}

func corruptionKinds() []string { return []string{"empty", "truncated", "flipped", "missing"} }

func hasName(d *disk.Disk, dir, suffix string) bool {
	return slices.ContainsFunc(d.Names(dir),
		func(n string) bool { return strings.HasSuffix(n, suffix) })
}

func (m *members) expectRecovered(id kafka.BrokerID) {
	m.Helper()
	if n := m.node[id]; n.Quorum().Loss != (raft.Loss{}) || hasName(n.Disk(), "", lossFile) {
		m.Fatalf("node %d has not recovered: %+v", id, n.Quorum().Loss)
	}
}

func (m *members) shutDown(ids ...kafka.BrokerID) {
	for _, id := range ids {
		m.node[id].KeepDown()
		m.node[id].Stop()
		m.world.RunWhile(m.world.Now().Plus(time.Minute), m.node[id].Up)
	}
}

// failsToStart starts a stopped node once, expects it to exit with an error that contains remedy,
// and returns the error's text.
func (m *members) failsToStart(id kafka.BrokerID, remedy string) string {
	m.Helper()
	n := m.node[id]
	m.allowHaltWith(remedy)
	n.Start()
	m.world.RunWhile(m.world.Now().Plus(time.Minute), n.Up)
	if n.Up() || !strings.Contains(fmt.Sprint(n.LastWord()), remedy) {
		m.Fatalf("node %d: up %v, error %v; want %q", id, n.Up(), n.LastWord(), remedy)
	}
	return n.LastWord().Error()
}

func TestMembersRecoverTheirMetadataFiles(t *testing.T) {
	suite.LongOnly(t)
	eachQuorum(t, func(m *members, _ bool) {
		for i, name := range []string{metadataSegment, quorumState, metadataDir + "/partition.metadata"} {
			for j, kind := range corruptionKinds() {
				m.Log(kind, name)
				id := kafka.BrokerID(2 + (i+j)%3) // rotate over voters 2 and 3 and observer 4
				// For odd j, corrupt the file after a crash, when the journal holds only the latest records.
				if m.shutDown(id); j%2 == 1 {
					m.start(id)
					m.world.RunFor(4 * time.Second)
					m.stop(id)
				}
				m.cluster.Checker.QuorumStateLost(m.node[id])
				corruptFile(m.node[id].Disk(), name, kind)
				m.start(id)
				m.agree(3, 1, 2, 3, 4)
				m.expectRecovered(id)
			}
		}
		m.stop(2)
		m.node[2].Disk().RemoveAll(metadataDir)
		m.start(2)
		m.agree(3, 1, 2, 3, 4)
		m.expectRecovered(2)
		if d := m.node[3].Disk(); !hasName(d, "", "-stray") || !hasName(d, metadataDir, ".corrupt") {
			m.Errorf("the corrupt files are gone: %v %v", d.Names(""), d.Names(metadataDir))
		}
	})
}

// Voter 3 has missed committed records, and voter 2 loses its copy of them. Voter 2 must not vote
// for voter 3, even after a restart.
func TestACorruptVoterElectsNoIncompleteLog(t *testing.T) {
	suite.LongOnly(t)
	for _, kind := range []string{"flipped", "missing"} {
		eachQuorum(t, func(m *members, _ bool) {
			m.stop(3)
			m.world.RunFor(12 * time.Second)
			committed := m.node[2].Quorum().HighWatermark()
			m.stop(1)
			m.shutDown(2)
			corruptFile(m.node[2].Disk(), metadataSegment, kind)
			for range 2 {
				m.start(2, 3)
				m.world.RunFor(10 * time.Second)
				if q := m.node[3].Quorum(); q.HasLeader() || q.Log.LogEndOffset() >= committed {
					m.Fatalf("voter 3 has leader %d with a log up to %d of %d", q.Leader(),
						q.Log.LogEndOffset(), committed)
				}
				if q := m.node[2].Quorum(); q != nil && q.Loss.Log.End < committed {
					m.Fatalf("voter 2 has forgotten its loss: %+v", q.Loss)
				}
				m.stop(2, 3)
			}
			m.start(1, 2, 3)
			m.agree(3, 1, 2, 3, 4)
			m.expectRecovered(2)
		})
	}
}

// A voter with a corrupt log knows where that log ended, so it can vote for a candidate that has at
// least as many records.
func TestACorruptVoterCompletesAMajority(t *testing.T) {
	suite.LongOnly(t)
	eachQuorum(t, func(m *members, _ bool) {
		m.shutDown(1)
		m.start(1)
		m.agree(3, 1, 2, 3, 4)
		m.stop(1, 2, 3)
		m.node[1].Disk().Corrupt(metadataSegment, batch.HeaderSize, 1)
		m.start(1, 2)
		m.agree(3, 1, 2, 4)
		if m.expectRecovered(1); !hasName(m.node[1].Disk(), "", "-stray") {
			m.Error("the log was not replaced")
		}
	})
}

// Voter 1 cannot become leader alone, so voter 2 has to recover its vote without a leader.
func TestOneOfTwoStaticVotersLosesItsLogAndVote(t *testing.T) {
	m := newMembers(t)
	m.add(false, nodeIDs(1, 2), 1, 2)
	m.agree(2, 1, 2)
	m.stop(1)
	m.shutDown(2)
	m.node[2].Disk().Corrupt(metadataSegment, batch.HeaderSize, 1)
	corruptFile(m.node[2].Disk(), quorumState, "empty")
	m.start(1, 2)
	m.agree(2, 1, 2)
	m.expectRecovered(2)
}

func TestAllVotersLoseTheirQuorumState(t *testing.T) {
	suite.LongOnly(t)
	eachQuorum(t, func(m *members, _ bool) {
		before := m.node[1].Quorum().Epoch()
		m.stop(1, 2, 3, 4)
		for _, id := range nodeIDs(1, 2, 3, 4) {
			corruptFile(m.node[id].Disk(), quorumState, "empty")
		}
		m.cluster.Checker.QuorumStateLost(m.node[4])
		m.start(1, 2, 3, 4)
		if now := m.agree(3, 1, 2, 3, 4); now <= before {
			m.Errorf("epoch %d follows %d", now, before)
		}
	})
}

func TestTheFirstNodeWithoutVotersNeedsJoin(t *testing.T) {
	m := newMembers(t)
	m.add(true, nodeIDs(1, 2, 3), 1, 2, 3)
	m.agree(3, 1, 2, 3)
	m.shutDown(1)
	corruptFile(m.node[1].Disk(), metadataSegment, "empty")
	m.failsToStart(1, "start this node with --join")
	m.configure(1, true, 2, 1, 3)
	m.start(1)
	m.agree(3, 1, 2, 3)
	m.expectRecovered(1)
}

func TestANodeWithoutOtherVotersNeedsABackup(t *testing.T) {
	suite.LongOnly(t)
	for _, voters := range [][]kafka.BrokerID{nil, {1}} {
		m := newMembers(t)
		m.add(voters != nil, voters, 1)
		n := m.node[1]
		serves := func(after string) {
			t.Helper()
			m.start(1)
			if m.world.RunFor(5 * time.Second); !n.Up() || !n.Serves() {
				t.Fatalf("voters %v, after %s: %v", voters, after, n.LastWord())
			}
			m.shutDown(1)
		}
		serves("the first start")
		restore := m.backUpDisk(n)
		for _, kind := range corruptionKinds() {
			corruptFile(n.Disk(), metadataSegment, kind)
			m.failsToStart(1, "replace the node's log directories with a backup")
			if hasName(n.Disk(), "", "-stray") || hasName(n.Disk(), "", lossFile) {
				t.Errorf("%s: the node has changed its directory: %v", kind, n.Disk().Names(""))
			}
			restore()
			serves("restoring the backup")
			if voters != nil {
				corruptFile(n.Disk(), quorumState, kind)
				serves(kind + " quorum-state")
			}
			restore()
		}
	}
}

func TestTheOnlyVoterIsReplacedByAnObserver(t *testing.T) {
	m := newMembers(t)
	m.add(true, nodeIDs(1, 2), 1, 2)
	m.agree(1, 1, 2)
	m.shutDown(2, 1)
	corruptFile(m.node[1].Disk(), metadataSegment, "flipped")
	m.failsToStart(1, "--lost-voters 1")
	m.giveUpVoters(m.node[2], 1)
	m.start(2)
	m.agree(1, 2)
	m.wipe(1)
	m.configure(1, true, 2, 1)
	m.start(1)
	m.agree(1, 2, 1)
}

func TestMetaPropertiesAreCorrectedOrRewritten(t *testing.T) {
	suite.LongOnly(t)
	eachQuorum(t, func(m *members, _ bool) {
		d := m.node[2].Disk()
		m.stop(2)
		before, _ := d.Contents("meta.properties")
		d.Corrupt("meta.properties", int64(len("#\ncluster.id=x")), 1)
		m.start(2)
		m.agree(3, 1, 2, 3, 4)
		if now, _ := d.Contents("meta.properties"); !bytes.Equal(now, before) {
			m.Fatalf("the file is %q, and was %q", now, before)
		}
		m.stop(2)
		corruptFile(d, "meta.properties", "truncated")
		lines := regexp.MustCompile(`[a-z.]+=[\w-]+`).FindAllString(m.failsToStart(2, "the lines"), -1)
		lines = append(lines, "cluster.id="+m.node[1].Quorum().ClusterID)
		d.Put("meta.properties", []byte(strings.Join(lines, "\n")))
		m.start(2)
		m.agree(3, 1, 2, 3, 4)
	})
}

func TestACorruptSnapshotIsReplaced(t *testing.T) {
	suite.LongOnly(t)
	m := newMembers(t)
	m.addNodes(server.Config{Cluster: nodeIDs(1, 2, 3), Joins: true, Settings: config.Sources{
		Flags: []config.Entry{{Name: config.MetadataSnapshotBytes, Value: "1"},
			{Name: config.ScrubIntervalMs, Value: "1000"}}}}, 1, 2, 3)
	m.agree(3, 1, 2, 3)
	d := m.node[2].Disk()
	for _, kind := range corruptionKinds() {
		for _, running := range []bool{true, false} {
			at := m.node[2].Quorum().Machine.Snapshot()
			name := fmt.Sprintf("%s/%020d-%010d.checkpoint", metadataDir, at.End, at.Epoch)
			before, _ := d.Contents(name)
			if !running {
				m.stop(2)
			}
			if corruptFile(d, name, kind); !running {
				m.start(2)
			}
			m.agree(3, 1, 2, 3)
			m.expectRecovered(2)
			if now, _ := d.Contents(name); running && !bytes.Equal(now, before) {
				t.Fatalf("the %s snapshot was not rewritten", kind)
			}
		}
	}
}

func TestPartitionsSurviveTheMetadataLog(t *testing.T) {
	s := newReplicaSet(t, "durable", "2", 1, 2, 3)
	const segment = "orders-0/00000000000000000000.log"
	s.steps(s.first.Stop)
	before, _ := s.first.Disk().Contents(segment)
	corruptFile(s.first.Disk(), metadataSegment, "truncated")
	s.steps(s.first.ComeBack, func() {})
	now, _ := s.first.Disk().Contents(segment)
	if !bytes.Equal(now, before) || len(s.partition().ISR) != 3 ||
		!hasName(s.first.Disk(), "", "-stray") ||
		slices.ContainsFunc(s.first.Disk().Names(""),
			func(name string) bool { return strings.HasPrefix(name, "orders-0.") }) {
		t.Errorf("the ISR is %v, and the node has %v", s.partition().ISR, s.first.Disk().Names(""))
	}
}

// A standalone node has no quorum to recover from, so the scrub must rewrite corrupt files before
// the next restart.
func TestTheScrubRestoresNodeFiles(t *testing.T) {
	m := newMembers(t)
	m.addNodes(server.Config{Settings: config.Sources{
		Flags: []config.Entry{{Name: config.ScrubIntervalMs, Value: "1000"}}}}, 1)
	n := m.node[1]
	m.world.RunFor(3 * time.Second)
	for _, name := range []string{"meta.properties", "odradek.journal-needed"} {
		for _, kind := range corruptionKinds() {
			before, _ := n.Disk().Contents(name)
			corruptFile(n.Disk(), name, kind)
			m.world.RunFor(2 * time.Second)
			if now, _ := n.Disk().Contents(name); !bytes.Equal(now, before) {
				t.Errorf("the %s %s is %q, and was %q", kind, name, now, before)
			}
		}
	}
	m.shutDown(1)
	m.start(1)
	if m.world.RunFor(3 * time.Second); !n.Up() || !n.Serves() {
		t.Error(n.LastWord())
	}
}

// A controller's directory has no clean shutdown marker, so its log is scanned at every startup.
func TestAControllerNoticesACorruptLog(t *testing.T) {
	suite.LongOnly(t)
	s := newReplicaSetWithControllers(t, "durable", "2")
	n := s.all[3]
	for i, corrupt := range []func(){
		func() { corruptFile(n.Disk(), metadataSegment, "empty") },
		// corrupt the last batch's leader epoch
		func() { n.Disk().Corrupt(metadataSegment, lastBatchAt(n.Disk())+12, 1) },
		// corrupt its base offset
		func() { n.Disk().Corrupt(metadataSegment, lastBatchAt(n.Disk())+3, 1) },
	} {
		s.steps(n.Stop, corrupt, func() { corruptFile(n.Disk(), "cleaner-offset-checkpoint", "flipped") },
			n.ComeBack)
		n.KeepDown()
		aside := strings.Count(fmt.Sprint(n.Disk().Names("")), "-stray")
		if q := n.Quorum(); q == nil || q.Loss != (raft.Loss{}) || aside != i+1 || q.Epoch() > 99 {
			t.Fatalf("case %d: %d logs are aside; last error %v", i, aside, n.LastWord())
		}
	}
}

func TestAControllerNoticesAMissingLogWithoutItsCheckpoint(t *testing.T) {
	suite.LongOnly(t)
	s := newReplicaSetWithControllers(t, "durable", "2")
	n := s.all[3]
	s.steps(n.Stop, func() {
		n.Disk().RemoveAll("__cluster_metadata-0")
		n.Disk().RemoveAll("recovery-point-offset-checkpoint")
		n.ComeBack()
		s.world.RunWhile(s.world.Now().Plus(time.Second), func() bool { return n.Quorum() == nil })
		if q := n.Quorum(); q == nil || !q.Loss.Vote || q.Loss.Log == (raft.Position{}) {
			t.Errorf("the controller may vote with an empty log; last error %v", n.LastWord())
		}
	})
}

func lastBatchAt(d *disk.Disk) int64 {
	segment, _ := d.Contents(metadataSegment)
	for rest := segment; ; {
		b, more, _ := batch.Next(rest)
		if rest = more; len(rest) == 0 {
			return int64(len(segment) - len(b))
		}
	}
}

// Voters 1 and 3 start a second metadata history on formatted disks while voter 2 has no usable
// log. Voter 2 must refuse to join that history.
func TestARecoveringVoterKeepsItsHistory(t *testing.T) {
	suite.LongOnly(t)
	m := newMembers(t)
	m.add(false, nodeIDs(1, 2, 3), 1, 2, 3)
	m.agree(3, 1, 2, 3)
	clusterID := m.node[2].Quorum().ClusterID
	m.shutDown(2)
	m.stop(1, 3)
	corruptFile(m.node[2].Disk(), metadataSegment, "flipped")
	m.cluster.WaiveMetadataHistory()
	for _, id := range nodeIDs(1, 3) {
		m.wipe(id)
		m.node[id].ClusterID = clusterID
		cluster.FormatDisk(m.node[id])
	}
	m.start(1, 3)
	m.agree(3, 1, 3)
	for range 2 {
		m.failsToStart(2, "history")
	}
}

// A node that has lost its quorum state cannot vote until it knows the epochs of all voters. Until
// then it follows the leader and serves.
func TestANodeServesBeforeItRecoversItsVote(t *testing.T) {
	suite.LongOnly(t)
	m := newMembers(t)
	all := nodeIDs(1, 2, 3, 4, 5)
	m.add(false, all, all...)
	m.agree(5, all...)
	m.stop(4, 5)
	corruptFile(m.node[4].Disk(), quorumState, "empty")
	m.start(4)
	if m.agree(5, 1, 2, 3, 4); !m.node[4].Quorum().Loss.Vote {
		t.Error("the node votes without the epoch of voter 5")
	}
	m.start(5)
	m.agree(5, all...)
	m.expectRecovered(4)
}

func TestACorruptVoterRejectsAnotherVoterList(t *testing.T) {
	m := newMembers(t)
	m.add(false, nodeIDs(1, 2, 3), 1, 2, 3)
	m.agree(3, 1, 2, 3)
	m.shutDown(2)
	corruptFile(m.node[2].Disk(), metadataSegment, "truncated")
	for _, voters := range [][]kafka.BrokerID{{2}, {2, 8, 9}} {
		restore := m.configure(2, false, voters...)
		m.expectMembershipError(2)
		restore()
	}
	m.start(2)
	m.agree(3, 1, 2, 3)
	m.expectRecovered(2)
}

// The end of the lost log is unknown, but the other voter has every committed record.
func TestOneOfTwoStaticVotersLosesItsMetadataDirectory(t *testing.T) {
	suite.LongOnly(t)
	m := newMembers(t)
	m.add(false, nodeIDs(1, 2), 1, 2)
	m.agree(2, 1, 2)
	m.createTopic("orders", 1)
	for _, id := range nodeIDs(1, 2) {
		m.stop(1, 2)
		m.node[id].Disk().RemoveAll(metadataDir)
		m.start(1, 2)
		m.agree(2, 1, 2)
		m.expectRecovered(id)
		m.hasTopic("orders", 1)
	}
}
