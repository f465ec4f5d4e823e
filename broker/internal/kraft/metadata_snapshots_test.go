package kraft

import (
	"testing"

	"odradek/broker/internal/membership"
	"odradek/controller/snapshot"
	"odradek/core/task"
	"odradek/replica/shardtest"
)

// A snapshot from the leader has just been installed, and the log is about to be emptied. A local
// snapshot that finishes meanwhile must not delete records from that log, because that would stop
// the node.
func TestOwnSnapshotYieldsToAnInstalledOne(t *testing.T) {
	node := shardtest.New(t)
	store := node.OpenStore()
	m := New(node.Context, Dependencies{Store: store, Member: membership.New(node.Context, nil, nil)},
		nil)
	node.Run(func(on *task.Task) error {
		if _, err := m.OpenMetadata(on); err != nil {
			return err
		}
		return newActiveController(m).activateStandalone(on)
	})
	snapshots, l := m.metadataSnapshots, m.MetadataLog()
	m.ReportApplied(ImageUpdate{upTo: l.LogEndOffset() - 1})
	installed := snapshot.ID{End: l.LogEndOffset() + 10, Epoch: 9}
	snapshots.newest = installed
	node.Run(snapshots.write)
	if snapshots.newest != installed || l.LogStartOffset() != 0 {
		t.Errorf("newest %v, log start %d", snapshots.newest, l.LogStartOffset())
	}
}
