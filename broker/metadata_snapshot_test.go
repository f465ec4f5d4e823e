package broker

import (
	"errors"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/controller/quorum"
	"odradek/controller/raft"
	"odradek/core/env"
	"odradek/core/journal/disktest"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/task"
	"odradek/core/wire"
)

// CreateTopics succeeds even if the disk is too full for a metadata snapshot. The partial snapshot
// is removed, and the next one is complete.
func TestSnapshotOnFullDisk(t *testing.T) {
	n := newTestNode(t, 1, config.Entry{Name: config.MetadataSnapshotBytes, Value: "1"})
	disk := n.shard.ctx.World.Disk.(*ringDisk)
	c := n.connect()
	create := func(name string) kafka.ErrorCode {
		q := kmsg.NewPtrCreateTopicsRequest()
		q.Version, q.TimeoutMillis = 7, 1000
		topic := kmsg.NewCreateTopicsRequestTopic()
		topic.Topic, topic.NumPartitions, topic.ReplicationFactor = name, 1, 1
		q.Topics = append(q.Topics, topic)
		r := kmsg.NewPtrCreateTopicsResponse()
		r.Version = q.Version
		if err := r.ReadFrom(c.roundTrip(q, wire.KeyCreateTopics)); err != nil {
			t.Fatal(err)
		}
		return kafka.ErrorCode(r.Topics[0].ErrorCode)
	}
	// newest returns the newest snapshot and the number of partial ones.
	newest := func() (snapshot string, partial int) {
		n.runUntilIdle()
		entries, err := disk.List(n.shard.cluster.MetadataLog().Dir())
		if err != nil {
			t.Fatal(err)
		}
		for _, e := range entries {
			if strings.HasSuffix(e.Name, ".checkpoint") {
				snapshot = e.Name
			} else if strings.Contains(e.Name, ".checkpoint") {
				partial++
			}
		}
		return snapshot, partial
	}
	first, _ := newest()
	if first == "" {
		t.Fatal("there is no snapshot to begin with")
	}

	disk.Before = func(op disktest.Op) error {
		if strings.Contains(op.Name, ".checkpoint") && op.Kind == "sync" {
			return env.ErrNoSpace
		}
		return nil
	}
	if code := create("while-full"); code != kafka.None {
		t.Errorf("create a topic on a full disk: %v", code)
	}
	if now, partial := newest(); now != first || partial != 0 {
		t.Errorf("on a full disk: snapshot %s, want %s; %d partial files", now, first,
			partial)
	}
	disk.Before = nil
	if code := create("with-room"); code != kafka.None {
		t.Errorf("create a topic after freeing space: %v", code)
	}
	if now, partial := newest(); now == first || partial != 0 {
		t.Errorf("after freeing space: snapshot %s; %d partial files", now, partial)
	}
}

// A snapshot at the log end offset cannot delete the active segment. If the next change rolls that
// segment, it must not stay until another snapshot.
func TestASegmentThatASnapshotCoversIsDeletedAfterItsRoll(t *testing.T) {
	n := bootTestNode(t, disktest.New())
	l := n.shard.cluster.MetadataLog()
	if err := errors.Join(l.DeleteRecords(l.LogEndOffset()), l.Roll()); err != nil {
		t.Fatal(err)
	}
	n.createTopic(1)
	if segments, _ := l.ClosedAfter(0); segments != 0 {
		t.Errorf("%d segments remain below the log start offset", segments)
	}
}

// FinishInstall syncs the snapshot's directory before it changes the log, because the process that
// renamed the snapshot may have been killed before it synced the directory.
func TestASnapshotIsDurableBeforeItReplacesTheLog(t *testing.T) {
	n := newTestNode(t, 1)
	disk, l := n.shard.ctx.World.Disk.(*ringDisk), n.shard.cluster.MetadataLog()
	end, synced := l.LogEndOffset(), false
	disk.Before = func(op disktest.Op) error {
		synced = synced || op.Kind == "syncdir" && op.Name == l.Dir()
		if !synced {
			t.Errorf("%v precedes the sync of the snapshot's directory", op)
		}
		return nil
	}
	finishInstall(t, n, end+10)
	if l.LogStartOffset() != end+10 {
		t.Errorf("the log starts at %d, want %d", l.LogStartOffset(), end+10)
	}
}

// A log that is replaced by a later snapshot never ends earlier than it did. Otherwise a crash and
// the loss of that snapshot would leave a log that looks intact, but lacks acknowledged records.
func TestASnapshotReplacesTheLogWithoutTruncatingIt(t *testing.T) {
	n := newTestNode(t, 1)
	disk, l := n.shard.ctx.World.Disk.(*ringDisk), n.shard.cluster.MetadataLog()
	end := l.LogEndOffset()
	disk.Before = func(op disktest.Op) error {
		if l.LogEndOffset() < end {
			t.Errorf("before %v, the log ends at %d instead of %d", op, l.LogEndOffset(), end)
		}
		return nil
	}
	finishInstall(t, n, end+10)
	if l.LogEndOffset() != end+10 {
		t.Errorf("the log ends at %d, want %d", l.LogEndOffset(), end+10)
	}
}

// A log that reaches a snapshot in another epoch has diverged from the leader's. If it were kept,
// the node would fetch the same snapshot again and again. The snapshot may end within a batch.
func TestASnapshotReplacesALogThatHasDiverged(t *testing.T) {
	// The last batch has the records of a topic and its partition.
	for beyond := range kafka.Offset(3) {
		n := newTestNode(t, 1)
		l := n.shard.cluster.MetadataLog()
		end := l.LogEndOffset() - beyond
		finishInstall(t, n, end)
		if l.LogStartOffset() != end || l.LogEndOffset() != end {
			t.Errorf("the log has offsets %d to %d, want none from %d on", l.LogStartOffset(),
				l.LogEndOffset(), end)
		}
	}
}

// finishInstall completes the installation of a snapshot that ends at the given offset.
func finishInstall(t *testing.T, n *testNode, end kafka.Offset) {
	disk, l := n.shard.ctx.World.Disk, n.shard.cluster.MetadataLog()
	n.loop.Spawn("finish the install", func(on *task.Task) {
		if err := quorum.FinishInstall(on, disk, l, raft.Position{End: end, Epoch: 9}); err != nil {
			t.Error(err)
		}
	})
	n.runUntilIdle()
}
