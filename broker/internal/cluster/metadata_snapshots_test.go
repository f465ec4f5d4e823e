package cluster

import (
	"testing"

	"odradek/broker/internal/membership"
	"odradek/broker/internal/shard/shardtest"
	"odradek/broker/internal/snapshot"
	"odradek/core/task"
)

// The install is emptying the log at that moment. Deleting records from it would stop the node.
func TestOwnSnapshotYieldsToAnInstalledOne(t *testing.T) {
	node := shardtest.New(t)
	store := node.OpenStore()
	s := New(node.Context, Dependencies{Store: store, Member: membership.New(node.Context, nil, nil)},
		nil)
	node.Run(func(on *task.Task) error {
		if _, err := s.OpenMetadata(on); err != nil {
			return err
		}
		return newActiveController(s).activateStandalone(on)
	})
	m, l := s.metadataSnapshots, s.MetadataLog()
	s.ReportApplied(ImageUpdate{upTo: l.LogEndOffset() - 1})
	installed := snapshot.ID{End: l.LogEndOffset() + 10, Epoch: 9}
	m.newest = installed
	node.Run(m.write)
	if m.newest != installed || l.LogStartOffset() != 0 {
		t.Errorf("newest %v, log start %d", m.newest, l.LogStartOffset())
	}
}
