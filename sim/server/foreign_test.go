package server_test

import (
	"bytes"
	"testing"
	"time"

	"odradek/core/batch"
	"odradek/core/metadata/config"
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
