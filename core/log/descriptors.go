package log

import (
	"errors"
	"time"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log/internal/segment"
	"odradek/core/task"
)

// LimitFiles sets how many files the home keeps open. The number may briefly exceed the limit by a
// quarter, plus the files of running checkpoints and of a compaction. Call LimitFiles before any
// log is opened.
func (h *Home) LimitFiles(limit int) {
	if h.files.SetLimit(limit, h.Loop, h.Journal); limit > 0 {
		h.dirty.kept = min(h.dirty.kept, limit)
		// compaction opens 4 files for each segment of the group that it replaces
		h.limits.groupSegments = min(h.limits.groupSegments, max(limit/16, 2))
	}
}

// busyInterval is the time within which a log must be written twice to count as busy.
const busyInterval = 10 * time.Second

// busyLogs counts the busy logs of the interval that began at since. If they exceed the limit of
// open files, their files are constantly synced, closed and reopened. A count of reopened files
// would not show that, because a consumer of old segments causes those too.
type busyLogs struct {
	count int
	since kafka.Instant
}

// countBusy counts the log once per interval if it is busy. Call it before appendedAt is updated.
func (l *Log) countBusy() {
	h := l.home
	now := h.Loop.Now()
	if now.Since(h.busy.since) >= busyInterval {
		if limit := h.files.Limit(); h.OnTooFewFiles != nil && limit > 0 && h.busy.count > limit {
			h.OnTooFewFiles(h.busy.count, limit)
		}
		h.busy = busyLogs{since: now}
	}
	writtenRecently := l.appendedAt != 0 && now.Since(l.appendedAt) < busyInterval
	if writtenRecently && l.appendedAt < h.busy.since {
		h.busy.count++
	}
}

// mayOpen reports whether a segment is open, or may be opened without waiting. The metadata log
// never waits: the node's membership depends on it.
func (l *Log) mayOpen(s *segment.Segment) bool {
	return s.MayOpen() || l.topic == kafka.MetadataTopic
}

// mayAppend reports whether an append can get a descriptor without waiting.
func (l *Log) mayAppend() bool {
	if l.failed != nil {
		return true // a failed log may have no segments; let the append proceed and report the failure
	}
	return l.chain.Active().MayAppend() || l.topic == kafka.MetadataTopic
}

// awaitFile waits until a segment may be opened, and does nothing for a nil segment. The caller
// must hold no other file, except those pinned by responses (see Range.Lend).
func (l *Log) awaitFile(t *task.Task, s *segment.Segment) {
	if s != nil && !l.mayOpen(s) {
		_ = s.Pool.Await(t, s, kafka.Never) // cannot fail without a deadline
	}
}

// Lend reports whether a response may pin the range's file until the client has received the data.
// If not, the caller must copy the records with ReadAll. The caller must not block between Read,
// Lend and pinning the file.
func (r *Range) Lend() bool {
	return r.segment == nil || r.segment.Lend()
}

// abandonFiles lets the pool close the files of a deleted log without syncing them.
func (l *Log) abandonFiles() {
	for _, s := range l.chain.Segments {
		s.Obsolete = true
	}
}

// awaitShedding reports whether err is a lack of file descriptors. If so, it first yields so that
// the file pool can close idle files, and the caller should retry once.
func awaitShedding(t *task.Task, err error) bool {
	if !errors.Is(err, env.ErrNoDescriptors) {
		return false
	}
	t.Yield()
	return true
}
