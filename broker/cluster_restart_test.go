package broker

import (
	"testing"

	"odradek/broker/quorum"
	"odradek/controller/raft"
	"odradek/core/batch"
	"odradek/core/journal/disktest"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/task"
)

// If it kept fetching and were added again, it would join the ISR just before its log is deleted.
func TestARemovedReplicaFollowsNoLeader(t *testing.T) {
	s := &Shard{node: &config.Node{NodeID: 1, Cluster: &config.Cluster{}}}
	others := []kafka.BrokerID{2, 3}
	a := s.assignmentOf(&image.Partition{Leader: 2, Replicas: others, ISR: others})
	if a.Leader != kafka.NoBroker {
		t.Errorf("it follows broker %d", a.Leader)
	}
}

// The process that renamed the snapshot may have been killed before it synced the directory.
func TestASnapshotIsDurableBeforeItReplacesTheLog(t *testing.T) {
	h := newHall(t, 1)
	disk, l := h.shard.world.Disk.(*tapeDisk), h.shard.metadataLog.leader.Log
	end, synced := l.LogEndOffset(), false
	disk.Before = func(op disktest.Op) error {
		synced = synced || op.Kind == "syncdir" && op.Name == l.Dir()
		if !synced {
			t.Errorf("%v precedes the sync of the snapshot's directory", op)
		}
		return nil
	}
	h.loop.Spawn("finish the install", func(on *task.Task) {
		if err := quorum.FinishInstall(on, disk, l, raft.Position{End: end + 10, Epoch: 9}); err != nil {
			t.Error(err)
		}
	})
	h.settle()
	if l.LogStartOffset() != end+10 {
		t.Errorf("the log starts at %d, want %d", l.LogStartOffset(), end+10)
	}
}

// The first voters record may still be truncated. The node then needs other voters to contact.
func TestUncommittedVotersHaveAFallback(t *testing.T) {
	h := newHall(t, 1)
	s, l := h.shard, h.shard.metadataLog.leader.Log
	voters := &record.Voters{Voters: []record.VoterNode{{Voter: record.Voter{ID: 2}}}}
	b := batch.NewBuilder().Control()
	b.Append(h.Wall(), record.AppendControlKey(nil, voters), record.AppendControl(nil, voters))
	var first []record.VoterNode
	h.loop.Spawn("read the voters", func(on *task.Task) {
		from := l.LogEndOffset()
		err := s.metadataLog.append(on, b.Build())
		if err == nil {
			restarted := &Shard{node: &config.Node{NodeID: 1, Cluster: &config.Cluster{}},
				world: s.world, metadataLoader: &metadataLoader{image: image.Empty()}}
			first, _, err = restarted.votersBefore(on, l, from)
		}
		if err != nil {
			t.Error(err)
		}
	})
	h.settle()
	if len(first) != 1 || first[0].ID != 2 {
		t.Errorf("voters after a truncation: %v", first)
	}
}

// The install is emptying the log at that moment. Deleting records from it would stop the node.
func TestOwnSnapshotYieldsToAnInstalledOne(t *testing.T) {
	h := newHall(t, 1)
	m, l := h.shard.metadataSnapshots, h.shard.metadataLog.leader.Log
	installed, written := snapshotID{l.LogEndOffset() + 10, 9}, false
	m.newest = installed
	h.loop.Spawn("write a snapshot", func(on *task.Task) { written = m.write(on) == nil })
	h.settle()
	if !written || m.newest != installed || l.LogStartOffset() != 0 {
		t.Errorf("written: %v, newest %v, log start %d", written, m.newest, l.LogStartOffset())
	}
}
