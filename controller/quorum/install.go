package quorum

import (
	"errors"
	"fmt"

	"odradek/controller/raft"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/task"
)

// install downloads a snapshot from the leader and replaces the log with it. After a failure, the
// leader's next Fetch response triggers a retry.
func (q *Quorum) install(t *task.Task, e *raft.Install) error {
	defer q.events.Put(raft.Flushed{})
	contents, err := q.fetchSnapshot(t, e)
	if err != nil || e.Snapshot.End <= q.Log.LogEndOffset() && q.Machine.Snapshot() == e.Snapshot {
		return nil
	}
	voters, err := q.Machine.Install(t, e.Snapshot, contents)
	if errors.Is(err, ErrSnapshot) {
		q.logRejected(e.Leader, err)
		t.Sleep(kafka.Milliseconds(q.Cluster.RetryMs))
		return nil
	}
	if err != nil {
		return err
	}
	if len(voters) > 0 {
		q.VotersAppended(e.Snapshot.End-1, voters)
	}
	return resetLogAfter(t, q.Log, e.Snapshot)
}

// resetLogAfter discards the whole log and restarts it at the snapshot's end offset.
func resetLogAfter(t *task.Task, l *log.Log, snapshot raft.Position) error {
	if snapshot.End <= l.LogEndOffset() {
		if err := l.Truncate(t, snapshot.End); err != nil {
			return err
		}
	}
	// StartAt alone would first truncate the log to its start. If the node then crashed and lost the
	// new snapshot, an older one would cover that start and hide the loss of acknowledged records.
	if err := l.DeleteRecords(l.LogEndOffset()); err != nil {
		return err
	}
	// The log also ends early if the truncation has removed a batch that spans the snapshot's end.
	if snapshot.End > l.LogEndOffset() {
		return l.StartAt(t, snapshot.End)
	}
	return nil
}

// FinishInstall completes, at startup, a snapshot installation that a crash interrupted before the
// log was discarded. Such a log either ends before the snapshot, or has an uncommitted record of
// another epoch at the snapshot's last offset.
func FinishInstall(t *task.Task, disk env.Disk, l *log.Log, snapshot raft.Position) error {
	if snapshot.End <= l.LogStartOffset() {
		return nil
	}
	if epoch := l.EpochAt(snapshot.End - 1); snapshot.End <= l.LogEndOffset() &&
		(epoch == snapshot.Epoch || epoch == kafka.NoLeaderEpoch) {
		return nil
	}
	// The crash may also have preceded the sync of the snapshot's directory entry.
	if err := disk.SyncDir(t, l.Dir()); err != nil {
		return fmt.Errorf("sync the metadata snapshot directory: %w", err)
	}
	return resetLogAfter(t, l, snapshot)
}
