package log

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log/internal/segment"
	"odradek/core/task"
)

// Appends succeed although another program has removed or emptied the active segment's file. Once
// a checkpoint has released their journal entries, a restart would find them nowhere. Older
// segments are not watched, because an operator may delete them; see deleted_start.go.

// watchedSegment is the active segment of a log, as it was when its check began.
type watchedSegment struct {
	log      *Log
	segment  *segment.Segment
	file     env.File
	rewrites int
	found    error
}

// isCurrent reports whether the log has left the file alone since the check began.
func (w *watchedSegment) isCurrent() bool {
	l, s := w.log, w.segment
	return l.isWatchable() && l.chain.Active() == s && s.File == w.file && s.Rewrites == w.rewrites
}

// isWatchable reports whether the active segment must have a file under its name.
func (l *Log) isWatchable() bool {
	if !l.isIdle() || l.chain.Deleting || l.isSwapping() {
		return false
	}
	s := l.chain.Active()
	return s.File != nil || s.Size > 0
}

// WatchSegments checks the active segments of the logs that have had appends since its last call,
// and of those among others that belong to h. It does not block. It calls done with an error if a
// segment with records has lost its file.
func (h *Home) WatchSegments(others []*Log, done func(error)) {
	since := h.watchedAt.Plus(-h.writeBehind.delay) // an append reaches its file that much later
	h.watchedAt = h.Loop.Now()
	var segments []watchedSegment
	var files []env.WatchedFile
	add := func(l *Log) {
		if l.home != h || !l.isWatchable() {
			return
		}
		s := l.chain.Active()
		size := s.Size - s.BufferedBytes
		segments = append(segments, watchedSegment{log: l, segment: s, file: s.File,
			rewrites: s.Rewrites})
		files = append(files, env.WatchedFile{Name: s.Name, File: s.File, Size: size,
			Header: int(min(size, batch.HeaderSize))})
	}
	for _, l := range h.dirty.logs {
		if l.appendedAt >= since {
			add(l)
		}
	}
	for _, l := range others {
		add(l)
	}
	h.Disk.CheckFiles(files, func(found []error) {
		for i := range segments {
			segments[i].found = found[i]
		}
		segments = slices.DeleteFunc(segments, func(w watchedSegment) bool {
			// The repair of a corrupt segment deals with its contents.
			return w.found == nil || (w.segment.IsCorrupt() && !errors.Is(w.found, env.ErrRemoved))
		})
		if len(segments) == 0 {
			done(nil)
			return
		}
		h.Loop.Spawn("confirm the loss of segments", func(t *task.Task) {
			done(confirmLoss(t, segments))
		})
	})
}

// confirmLoss returns an error for the first segment whose file was lost with records in it. An
// empty segment gets a new file, as it does at startup, because a deletion by age includes it.
func confirmLoss(t *task.Task, segments []watchedSegment) error {
	for _, w := range segments {
		w.log.maintenance.Acquire(t, otherMaintenance) // wait for the end of the log's own changes
		w.log.maintenance.Release()
		switch {
		case !w.isCurrent():
		case w.segment.Size == 0:
			w.log.RestoreOpenSegments(t)
		default:
			return fmt.Errorf("%s %w", w.segment.Name, w.found)
		}
	}
	return nil
}

// RestoreOpenSegments copies the segments that were removed while they were open back to their
// names. If it cannot, the log directory fails.
func (l *Log) RestoreOpenSegments(t *task.Task) {
	if l.Failed() != nil || l.chain.Active().File == nil {
		return
	}
	if entries, err := l.listWritten(); err == nil || errors.Is(err, env.ErrNotExist) {
		l.warnNotRebuilt(l.scrubDetached(t, entries))
	}
}

// StopBuffering writes the buffered batches to their segments, and later ones at the end of their
// turn. Call it if the journal is gone, and with it their only copy outside the process.
func (h *Home) StopBuffering() {
	h.limits.promptWrites = math.MaxInt
	for h.writeBuffer.Oldest() != kafka.Never {
		if h.writeBuffer.WriteOldest() != nil {
			return
		}
	}
}
