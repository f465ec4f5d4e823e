package log

import (
	"errors"
	"fmt"
	"strings"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log/internal/filename"
	"odradek/core/task"
)

// A log moves to another disk by copying its files while it is in use (move_copy.go), and then
// switching to the copy with appends paused (move_switch.go). The Log value stays the same.
//
//	step                                     after a crash
//	---------------------------------------  -------------------------------------------
//	copy to <dir>.move<unique>-delete        the source; the copy is a leftover
//	pause appends, copy the rest, sync       the same
//	commit a State in the target's journal   the same
//	rename the copy to <dir>, sync           two equal logs; the caller keeps the source
//	commit a Delete in the source's journal  the target
//	resume appends
//
// Apache Kafka instead appends the batches to a future replica. Copying files writes the data once,
// and the replica keeps its role and pending requests, but a restart repeats the whole copy.
//
// A move copies CRCs and checksums instead of computing new ones, so corruption in the source or in
// the copy is later detected and repaired like any other.
//
// The name of an incomplete copy ends in -delete, so Apache Kafka also removes it at startup.
const (
	moveInfix      = ".move"
	transientInfix = moveInfix + "tmp"
	futureSuffix   = "-future"
)

// Move is the move of one log. Call Copy until little is left, then Switch, and always End.
type Move struct {
	log            *Log
	source, target *Home
	// dir is the directory of the copy, and copies has the progress of its segments.
	dir    string
	copies []*segmentCopy
	buffer []byte
}

// moveState is a log's state during a move.
type moveState struct {
	// copying interrupts compaction, which would replace the files that are copied.
	copying bool
	// frozen makes every change of the log wait, and paused makes only appends wait. resumed is
	// signalled when either is cleared.
	frozen, paused bool
	resumed        task.Signal
	// departed is set after the Delete entry is appended to the source's journal, until the log has
	// switched to the target's journal.
	departed bool
}

// NewMove creates the directory for a copy of the log in another home of the same shard. A log may
// have several Moves, but only one may be copying at a time, from its first Copy until its End.
func (l *Log) NewMove(target *Home) (*Move, error) { return l.newMove(target, moveInfix) }

// NewTransientMove is NewMove for a move that a restart should not resume; see IsTransientMoveDir.
func (l *Log) NewTransientMove(target *Home) (*Move, error) {
	return l.newMove(target, transientInfix)
}

// IsTransientMoveDir reports whether NewTransientMove has chosen a name that ParseMoveDir accepts.
func IsTransientMoveDir(name string) bool {
	return strings.HasPrefix(name[max(strings.LastIndexByte(name, '.'), 0):], transientInfix)
}

func (l *Log) newMove(target *Home, infix string) (*Move, error) {
	topic := l.topic
	suffix := fmt.Sprintf("-%d%s%x%s", l.partition.Partition, infix, target.Journal.Unique(),
		filename.DeleteSuffix)
	if space := env.NameBytesMax - len(suffix); len(topic) > space {
		// Shorten the topic name to fit. The "~" makes the copy sort after the log's own directory.
		// Otherwise recovery could see the copy's -delete directory first, and readDeleted would mark the
		// log as deleted.
		topic = topic[:space-1] + "~"
	}
	m := &Move{log: l, target: target, dir: topic + suffix}
	if err := target.Disk.MakeDir(m.dir); err != nil {
		return nil, m.targetError(err)
	}
	return m, nil
}

// ParseMoveDir parses the directory name of an incomplete copy. future is set for a future replica
// of Apache Kafka. Recovery lists the copies of a Move in Recovered.Leftovers.
func ParseMoveDir(name string) (topic string, partition kafka.Partition, future, ok bool) {
	dot := strings.LastIndexByte(name, '.')
	if dot < 0 {
		return "", 0, false, false
	}
	topic, partition, ok = filename.ParseDir(name[:dot])
	future = strings.HasSuffix(name, futureSuffix)
	ours := strings.HasPrefix(name[dot:], moveInfix) && strings.HasSuffix(name, filename.DeleteSuffix)
	return topic, partition, future, ok && (future || ours)
}

// Progress returns the bytes of batches that have been copied, and an estimate of the number of
// offsets that are left.
func (m *Move) Progress() (bytes, lag int64) {
	for _, c := range m.copies {
		if s := c.segment; m.isCurrent(c) && s.Size > 0 {
			bytes += c.copied[0]
			lag -= int64(s.Next-s.Base) * min(c.copied[0], s.Size) / s.Size
		}
	}
	for _, s := range m.log.chain.Segments {
		if s.Size > 0 {
			lag += int64(s.Next - s.Base)
		}
	}
	return bytes, lag
}

// End resumes appends and compaction, and removes the copy unless the log has switched to it.
func (m *Move) End(t *task.Task) {
	if l := m.log; m.source != nil {
		l.move.copying, l.move.paused = false, false
		l.move.resumed.Broadcast()
		l.notifyChange()
	}
	if m.dir == "" || m.target.Journal.Failed() != nil {
		return
	}
	err := RemoveLeftover(t, m.target.Disk, m.dir)
	if err == nil {
		err = m.target.Disk.SyncDir(t, "")
	}
	_ = m.targetError(err) // the next startup removes what is left
}

// targetError returns err, the result of an operation on the target disk. An I/O error also takes
// the target's log directory offline.
func (m *Move) targetError(err error) error {
	if errors.Is(err, env.ErrIO) {
		m.target.Journal.Fail(err)
	}
	return err
}

// Paused reports whether a move makes appends fail with journal.ErrCongested.
func (l *Log) Paused() bool { //sim:unreached only tests call it
	return l.move.paused
}

// awaitMove waits while a flag of moveState is set.
func (l *Log) awaitMove(t *task.Task, flag *bool, deadline kafka.Instant) error {
	for *flag {
		if err := l.move.resumed.Wait(t, deadline, "a log to switch disks"); err != nil {
			return err
		}
	}
	return nil
}
