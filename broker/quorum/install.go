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

// install gets a snapshot from the leader, and puts it in the place of the log. If that fails the
// next answer of a leader asks for it again.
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
	return beginBehind(t, q.Log, e.Snapshot)
}

// beginBehind gives up all that a log has: it goes on behind a snapshot.
func beginBehind(t *task.Task, l *log.Log, snapshot raft.Position) error {
	if snapshot.End > l.LogEndOffset() {
		return l.StartAt(t, snapshot.End)
	}
	if err := l.Truncate(t, snapshot.End); err != nil {
		return err
	}
	return l.DeleteRecords(snapshot.End)
}

// FinishInstall is for a start: if the newest snapshot came from a leader, and a crash has left the
// log as it was, the log is given up now. Such a log ends before the snapshot does, or has a record
// of another epoch there, which was never committed.
func FinishInstall(t *task.Task, disk env.Disk, l *log.Log, snapshot raft.Position) error {
	if snapshot.End <= l.LogStartOffset() {
		return nil
	}
	if epoch := l.EpochAt(snapshot.End - 1); snapshot.End <= l.LogEndOffset() &&
		(epoch == snapshot.Epoch || epoch == kafka.NoLeaderEpoch) {
		return nil
	}
	// The crash may have come before the sync of the snapshot's name, too.
	if err := disk.SyncDir(t, l.Dir()); err != nil {
		return fmt.Errorf("sync the metadata snapshot directory: %w", err)
	}
	return beginBehind(t, l, snapshot)
}
