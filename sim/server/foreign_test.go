package server_test

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/task"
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
	d := s.first.Disk()
	identity, _ := d.Contents("orders-0/partition.metadata")
	d.Put("orders-0.backup-stray/partition.metadata", identity)
	d.Put("orders-0.backup-stray/00000000000000000000.log", intact)
	s.expectSegment(intact, s.first)
	s.world.RunFor(5 * time.Second)
	s.expect(s.first, 2)
}

// A backup cannot vouch for the gaps that compaction has left, but the digest confirms them.
func TestABackupRepairsForeignBatchesInACompactedLog(t *testing.T) {
	s := compactWithoutFollower(t, (*server.Node).Stop, "churn", "precious")
	s.world.RunFor(time.Minute)
	intact := s.misdirect()
	d := s.first.Disk()
	identity, _ := d.Contents("orders-0/partition.metadata")
	d.Put("orders-0.backup-stray/partition.metadata", identity)
	d.Put("orders-0.backup-stray/00000000000000000000.log", intact)
	s.steps(s.first.Start)
	s.fetchFromFirst()
	s.expectSegment(intact, s.first)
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

func TestAGarbledHeaderDoesNotHideAForeignBatch(t *testing.T) {
	s, intact := newSpanOfFive(t)
	changeBatch(s.first, 1, makeForeign)
	changeBatch(s.first, 3, garbleHeader)
	if !bytes.HasPrefix(intact, s.fetchFromFirst()) {
		t.Error("the foreign batch is served")
	}
	s.expectSegment(intact, s.first, s.second)
}

func TestReplicasWithGarbledHeadersInOneSpanRepairEachOther(t *testing.T) {
	s, intact := newSpanOfFive(t)
	changeBatch(s.first, 1, garbleHeader)
	changeBatch(s.second, 3, garbleHeader)
	s.fetchFromFirst()
	s.expectSegment(intact, s.first, s.second)
	s.do(s.readAll)
}

func TestTheOnlyReplicaServesTheBatchesBeforeAGarbledHeader(t *testing.T) {
	s, intact := newSpanOfFive(t)
	s.assignTo(s.first)
	s.world.RunFor(2 * time.Minute)
	changeBatch(s.first, 3, garbleHeader)
	if got := s.fetchFromFirst(); len(got) == 0 || !bytes.HasPrefix(intact, got) {
		t.Errorf("the fetch returns %x", got)
	}
}

func TestAGarbledHeaderAmongDeletedRecordsDoesNotHideAForeignBatch(t *testing.T) {
	s, intact := newSpanOfFive(t)
	(&tieredSet{replicaSet: s}).trimBefore(2)
	changeBatch(s.first, 1, garbleHeader)
	changeBatch(s.first, 3, makeForeign)
	s.do(func(on *task.Task, of *client.Client) {
		conn := mustConnect(func() *client.Conn { return of.Broker(on, s.first.ID) })
		if p := s.fetch(on, conn, 2, ""); p != nil && !bytes.Contains(intact, p.RecordBatches) {
			t.Error("the foreign batch is served")
		}
	})
	s.world.RunFor(20 * time.Second)
	s.segmentWith(s.first, string(intact[len(intact)/2:]))
	if isr := s.partition().ISR; len(isr) != 2 {
		t.Errorf("the ISR is %v", isr)
	}
}

func TestALookupByTimestampUsesNoUnconfirmedBatch(t *testing.T) {
	s, intact := newSpanOfFive(t)
	var timestamp kafka.Timestamp
	changeBatch(s.first, 1, func(b batch.Batch) {
		timestamp = b.MaxTimestamp()
		makeForeign(b)
	})
	changeBatch(s.first, 3, garbleHeader)
	p := kmsg.NewListOffsetsRequestTopicPartition()
	p.Timestamp = int64(timestamp)
	q := &kmsg.ListOffsetsRequest{Version: 4, ReplicaID: -1, Topics: []kmsg.ListOffsetsRequestTopic{
		{Topic: "orders", Partitions: []kmsg.ListOffsetsRequestTopicPartition{p}}}}
	response := (&tieredSet{replicaSet: s}).call(s.first, q).(*kmsg.ListOffsetsResponse)
	got := response.Topics[0].Partitions[0]
	if kafka.ErrorCode(got.ErrorCode) != kafka.ErrKafkaStorageError {
		t.Errorf("the lookup returns %+v", got)
	}
	s.expectSegment(intact, s.first, s.second)
}

// The follower's log ends in the gap after the corrupt batch, so its copy cannot prove the offset.
func TestAFlippedBaseOffsetBeforeAGapIsCorrected(t *testing.T) {
	for _, mask := range []kafka.Offset{2, 64, 1 << 24} {
		s := compactWithoutFollower(t, (*server.Node).Stop, "precious")
		s.steps(s.first.Stop, s.first.Start)
		_, intact := s.segmentWith(s.first, "precious")
		changeBatch(s.first, 1, func(b batch.Batch) { b.SetBaseOffset(b.BaseOffset() ^ mask) })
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

// A snapshot cannot replace batches that the leader has not applied, so it fetches its log again.
func TestALeaderStopsAtUnconfirmedMetadataThatItHasNotApplied(t *testing.T) {
	m := newMembers(t)
	m.add(false, nodeIDs(1, 2, 3), 1, 2, 3)
	m.agree(3, 1, 2, 3)
	leader := m.node[m.node[1].Quorum().Leader()]
	m.beginCreation("orders", leader.ID)
	m.world.RunWhile(m.world.Now().Plus(time.Second), func() bool {
		stored, _ := leader.Disk().Contents(metadataSegment)
		return !bytes.Contains(stored, []byte("orders"))
	})
	changeBatchOf(leader, metadataSegment, 3, garbleHeader)
	m.world.RunWhile(m.world.Now().Plus(3*time.Second), leader.Up)
	if err := leader.LastWord(); !strings.Contains(fmt.Sprint(err), "fetches the log") {
		t.Fatalf("the leader's error is %v", err)
	}
	m.start(leader.ID)
	m.agree(3, 1, 2, 3)
}
