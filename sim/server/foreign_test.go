package server_test

import (
	"bytes"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
	"odradek/sim"
	"odradek/sim/client"
	"odradek/sim/server"
)

// misdirect stops the leader, and replaces its batches by valid ones with equal sizes, offsets and
// leader epochs. It returns the intact segment.
func (s *replicaSet) misdirect() []byte {
	s.steps(s.first.Stop)
	intact, _ := s.first.Disk().Contents(firstSegment)
	foreign := bytes.Clone(intact)
	for rest := foreign; len(rest) > 0; {
		var b batch.Batch
		b, rest, _ = batch.Next(rest)
		b.SetMaxTimestamp(batch.LogAppendTime, b.MaxTimestamp())
	}
	s.first.Disk().Put(firstSegment, foreign)
	return intact
}

// The only replica has foreign batches. A new follower does not get them, and a backup repairs
// them although some of them are deleted.
func TestForeignBatchesOfEqualSizeAreNotReplicated(t *testing.T) {
	suite.LongOnly(t)
	s := newReplicaSetWithControllers(t, config.FlushDurable, "1")
	s.commitKeys("first")
	s.commitKeys("second")
	s.assignTo(s.first)
	(&tieredSet{replicaSet: s}).trimBefore(1)
	intact := s.misdirect()
	s.steps(s.first.Start)
	s.assignTo(s.first, s.second)
	if len(s.partition().ISR) != 1 {
		t.Fatal("the follower has replicated foreign batches")
	}
	s.provideBackup(intact)
	s.expectSegment(intact, s.first)
	s.world.RunFor(5 * time.Second)
	s.expect(s.first, 2)
}

// A backup cannot vouch for the gaps that compaction has left, but the digest confirms them.
func TestABackupRepairsForeignBatchesInACompactedLog(t *testing.T) {
	suite.LongOnly(t)
	s := compactWithoutFollower(t, (*server.Node).Stop, "churn", "precious")
	s.world.RunFor(time.Minute)
	intact := s.misdirect()
	s.provideBackup(intact)
	s.steps(s.first.Start)
	s.scrubOften()
	s.expectSegment(intact, s.first)
}

// scrubOften makes the scrub start a pass every second.
func (s *replicaSet) scrubOften() {
	s.setConfigs(s.first, allBrokers, config.ScrubIntervalMs+"=1000")
}

// A single node keeps a span that differs, also across a crash, and both of its remedies work.
func TestASingleNodeKeepsASpanThatDiffers(t *testing.T) {
	for _, hasBackup := range []bool{true, false} {
		s := &replicaSet{ordersCluster: withOrders(newRig(t, sim.Config{Seed: 1}))}
		s.first = s.addNode(server.Config{ID: 1})
		s.first.KeepDown()
		s.world.RunFor(time.Second)
		s.create(s.first, "orders", 1)
		s.world.RunFor(time.Second)
		s.topic.Topic = s.first.Shards()[0].Metadata().Topic("orders").ID
		for range 5 {
			s.commit()
		}
		intact := s.misdirect()
		foreign, _ := s.first.Disk().Contents(firstSegment)
		s.steps(s.first.Start)
		if !bytes.Equal(s.fetchFromFirst(), foreign) {
			t.Error("a consumer's fetch has compared the digest")
		}
		s.scrubOften()
		s.world.RunFor(5 * time.Second)
		s.steps(s.first.Kill, s.first.Start)
		s.world.RunFor(5 * time.Second)
		if s.fetchFromFirst() != nil {
			t.Error("the span is served after the scrub")
		}
		s.expectSegment(foreign, s.first)
		if s.countLogged("orders-0.backup-stray") == 0 ||
			s.countLogged("delete-records orders --partition 0 --before 5") == 0 {
			t.Errorf("the log lacks a remedy:\n%s", &s.messages)
		}
		s.commit()
		if hasBackup {
			s.provideBackup(intact)
			s.expectSegment(intact, s.first)
		} else {
			s.call(s.first, &kmsg.DeleteRecordsRequest{TimeoutMillis: 1000,
				Topics: []kmsg.DeleteRecordsRequestTopic{{Topic: "orders",
					Partitions: []kmsg.DeleteRecordsRequestTopicPartition{{Offset: 5}}}}})
			s.world.RunFor(10 * time.Second)
		}
		l := s.first.Shards()[0].Replica(s.topic).Log
		if len(l.Corruptions()) > 0 || l.LogEndOffset() != 6 {
			t.Errorf("backup %v: the log ends at %d, with %v", hasBackup, l.LogEndOffset(), l.Corruptions())
		}
	}
}

// provideBackup gives the first node a backup with a segment.
func (s *replicaSet) provideBackup(segment []byte) {
	d := s.first.Disk()
	identity, _ := d.Contents("orders-0/partition.metadata")
	d.Put("orders-0.backup-stray/partition.metadata", identity)
	d.Put("orders-0.backup-stray/00000000000000000000.log", segment)
}

// newSpanOfFive returns two replicas with five batches in one span, and their segment.
func newSpanOfFive(t *testing.T) (*replicaSet, []byte) {
	s := newReplicaSetWithControllers(t, config.FlushDurable, "1")
	for range 4 {
		s.commit()
	}
	s.assignTo(s.first, s.second)
	s.world.RunFor(2 * time.Minute) // earlier verifications expire
	intact, _ := s.first.Disk().Contents(firstSegment)
	return s, intact
}

// changeBatch changes the batch with a number on the disk of a running node.
func changeBatch(n *server.Node, number int, change func(batch.Batch)) {
	changeBatchOf(n, firstSegment, number, change)
}

func changeBatchOf(n *server.Node, segment string, number int, change func(batch.Batch)) {
	old, _ := n.Disk().Contents(segment)
	changed := bytes.Clone(old)
	b, rest, _ := batch.Next(changed)
	for range number {
		b, rest, _ = batch.Next(rest)
	}
	change(b)
	for i := range old {
		if old[i] != changed[i] {
			n.Disk().Corrupt(segment, int64(i), old[i]^changed[i])
		}
	}
	n.Disk().EvictAll()
}

func makeForeign(b batch.Batch) { b.SetMaxTimestamp(batch.LogAppendTime, 1) }

func garbleHeader(b batch.Batch) { clear(b[batch.PrefixSize:batch.HeaderSize]) }

// fetchFromFirst returns the records of one fetch at offset 0, or nil after an error.
func (s *replicaSet) fetchFromFirst() (records []byte) {
	s.do(func(on *task.Task, of *client.Client) {
		conn := mustConnect(func() *client.Conn { return of.Broker(on, s.first.ID) })
		if p := s.fetch(on, conn, 0, ""); p != nil {
			records = bytes.Clone(p.RecordBatches)
		}
	})
	return records
}

// The consumer's fetch finds the header, and its repair exposes the foreign batch.
func TestAGarbledHeaderDoesNotHideAForeignBatch(t *testing.T) {
	suite.LongOnly(t)
	s, intact := newSpanOfFive(t)
	changeBatch(s.first, 1, makeForeign)
	changeBatch(s.first, 3, garbleHeader)
	s.fetchFromFirst()
	s.expectSegment(intact, s.first, s.second)
}

func TestAFollowerReceivesNoForeignBatchBeforeAGarbledHeader(t *testing.T) {
	suite.LongOnly(t)
	s, intact := newSpanOfFive(t)
	s.assignTo(s.first)
	s.world.RunFor(2 * time.Minute)
	changeBatch(s.first, 1, makeForeign)
	changeBatch(s.first, 3, garbleHeader)
	s.assignTo(s.first, s.second)
	if stored, _ := s.second.Disk().Contents(firstSegment); !bytes.HasPrefix(intact, stored) {
		t.Error("the follower has the foreign batch")
	}
}

func TestReplicasWithGarbledHeadersInOneSpanRepairEachOther(t *testing.T) {
	suite.LongOnly(t)
	s, intact := newSpanOfFive(t)
	changeBatch(s.first, 1, garbleHeader)
	changeBatch(s.second, 3, garbleHeader)
	s.fetchFromFirst()
	s.expectSegment(intact, s.first, s.second)
	s.do(s.readAll)
}

func TestTheOnlyReplicaServesTheBatchesBeforeAGarbledHeader(t *testing.T) {
	suite.LongOnly(t)
	s, intact := newSpanOfFive(t)
	s.assignTo(s.first)
	s.world.RunFor(2 * time.Minute)
	changeBatch(s.first, 3, garbleHeader)
	if got := s.fetchFromFirst(); len(got) == 0 || !bytes.HasPrefix(intact, got) {
		t.Errorf("the fetch returns %x", got)
	}
}

func TestAGarbledHeaderAmongDeletedRecordsDoesNotHideTheEndOfASpan(t *testing.T) {
	suite.LongOnly(t)
	s, intact := newSpanOfFive(t)
	(&tieredSet{replicaSet: s}).trimBefore(2)
	changeBatch(s.first, 1, garbleHeader)
	changeBatch(s.first, 3, makeForeign)
	changeBatch(s.first, 4, makeForeign)
	s.scrubOften()
	s.world.RunFor(20 * time.Second)
	s.segmentWith(s.first, string(intact[len(intact)/2:]))
	if isr := s.partition().ISR; len(isr) != 2 {
		t.Errorf("the ISR is %v", isr)
	}
}

// The follower's log ends in the gap after the corrupt batch, so only the digest confirms its copy.
func TestAFlippedBaseOffsetBeforeAGapIsRepaired(t *testing.T) {
	suite.LongOnly(t)
	for _, mask := range []kafka.Offset{64, 1 << 24} {
		s := compactWithoutFollower(t, (*server.Node).Stop, "precious")
		s.steps(s.first.Stop, s.first.Start)
		_, intact := s.segmentWith(s.first, "precious")
		changeBatch(s.first, 0, func(b batch.Batch) { b.SetBaseOffset(b.BaseOffset() ^ mask) })
		s.second.Start()
		s.expectSegment(intact[:bytes.LastIndex(intact, []byte("precious"))], s.first, s.second)
		s.expect(s.first, 2)
	}
}

func TestAStandaloneNodeLoadsNoForeignMetadata(t *testing.T) {
	m := newMembers(t)
	m.add(false, nil, 1)
	m.world.RunFor(time.Second)
	m.createTopic("orders", 1)
	m.shutDown(1)
	changeBatchOf(m.node[1], metadataSegment, 1, makeForeign)
	m.failsToStart(1, "the batches are not the ones that were written")
}

func TestUnconfirmedMetadataIsNotReplicated(t *testing.T) {
	m := newMembers(t)
	m.add(true, nodeIDs(1, 2), 1, 2)
	m.agree(1, 1, 2)
	m.createTopic("orders", 1)
	m.shutDown(2, 1)
	m.wipe(2)
	m.start(1)
	m.agree(1, 1)
	var foreign []byte
	changeBatchOf(m.node[1], metadataSegment, 1, func(b batch.Batch) {
		makeForeign(b)
		foreign = b
	})
	changeBatchOf(m.node[1], metadataSegment, 3, garbleHeader)
	m.start(2)
	m.world.RunWhile(m.world.Now().Plus(3*time.Second), func() bool {
		stored, _ := m.node[2].Disk().Contents(metadataSegment)
		if bytes.Contains(stored, foreign) {
			t.Error("the observer has the foreign batch")
		}
		return !t.Failed()
	})
	m.agree(1, 1, 2)
}
