package log

import (
	"cmp"
	"errors"

	"odradek/core/assert"
	"odradek/core/journal"
	"odradek/core/kafka"
	"odradek/core/log/internal/filename"
	"odradek/core/log/internal/leaderepoch"
	"odradek/core/task"
)

// A node with several log directories recovers each one separately. These functions compare the
// results, and handle the failure of one directory.

// Adopted reports whether the directory's journal has no record of the log: Kafka has written it,
// or an operator has copied it there.
func (r *RecoveredLog) Adopted() bool { return !r.known }

// CompareProgress orders two copies of a partition by last leader epoch, end offset and start
// offset. The greater one has every committed record of the other. A copy that failed recovery and
// has no State in the journal has unknown offsets. It compares as the greatest, so that it is
// repaired and not replaced by an older copy.
func (r *RecoveredLog) CompareProgress(other *RecoveredLog) int {
	switch {
	case r.Err != nil && !r.known:
		return 1
	case other.Err != nil && !other.known:
		return -1
	}
	a, b := r.LastLeaderEpoch(), other.LastLeaderEpoch()
	if a != b && a != kafka.NoLeaderEpoch && b != kafka.NoLeaderEpoch {
		return cmp.Compare(a, b)
	}
	return cmp.Or(cmp.Compare(r.LogEndOffset(), other.LogEndOffset()),
		cmp.Compare(r.LogStartOffset(), other.LogStartOffset()))
}

// LastLeaderEpoch returns the leader epoch of the last batch, or kafka.NoLeaderEpoch.
func (r *RecoveredLog) LastLeaderEpoch() kafka.LeaderEpoch {
	e := leaderepoch.Cache{Entries: r.state.Epochs}
	return e.At(r.LogEndOffset() - 1)
}

// IncompleteMove finds a log that an operator has moved from r's log directory to another one, to,
// without all of its records. It returns the log as found in to, or nil if there is none.
func (r *Recovered) IncompleteMove(to *Recovered) *RecoveredLog {
	for _, gone := range r.missing {
		moved, ok := to.Find(gone.Partition)
		if ok && !moved.known && (gone.pending() || gone.CompareProgress(moved) > 0) {
			return moved
		}
	}
	return nil
}

// Released reports whether Release has been called.
func (r *RecoveredLog) Released() bool { return r.state == nil }

// RequireRecovery marks logs as not cleanly closed, so that PutAway omits the clean shutdown marker
// and the next startup recovers them.
func RequireRecovery(logs []Left) {
	for i := range logs {
		logs[i].unclean = true
	}
}

// Abandon takes the log offline after its journal has failed, and wakes the tasks that wait for the
// log.
func (l *Log) Abandon() {
	assert.That(l.Failed() != nil, "only a failed log is abandoned")
	if !l.move.frozen { // Move.Switch may still move the log to a healthy disk
		l.goOffline(l.Failed())
	}
}

// Ready calls Ready on the log's journal. It also returns journal.ErrCongested while a move pauses
// appends or the limit of open files is reached.
func (l *Log) Ready(dataBytes int) error {
	if l.move.paused || !l.mayAppend() {
		return journal.ErrCongested
	}
	return l.home.Journal.Ready(dataBytes)
}

// AwaitReady waits until Ready no longer reports congestion, or until the deadline.
func (l *Log) AwaitReady(t *task.Task, dataBytes int, deadline kafka.Instant) error {
	for {
		if err := l.awaitMove(t, &l.move.paused, deadline); err != nil {
			return err
		}
		home, since := l.home, t.Now()
		err := home.Journal.AwaitReady(t, dataBytes, deadline)
		if t.Now() > since && home.trace != nil {
			home.trace.Event("journal wait ends", "", int64(dataBytes), 0)
		}
		// Append needs a descriptor before it can report that a batch is too large.
		passed := err == nil || errors.Is(err, journal.ErrTooLarge)
		if passed && l.home == home && !l.mayAppend() {
			if err = home.files.Await(t, l.chain.Active(), deadline); err == nil {
				continue // the journal may have filled up meanwhile
			}
		}
		if l.home == home && !l.move.paused {
			return err
		}
	}
}

// DirName returns the name of a partition's directory.
func DirName(topic string, partition kafka.Partition) string {
	return filename.Dir(topic, partition)
}

// IsDirName reports whether a name has the form of a partition's directory.
func IsDirName(name string) bool {
	_, _, ok := filename.ParseDir(name)
	return ok
}
