package log

import (
	"odradek/core/log/internal/segment"
	"odradek/core/task"
)

// FlushWritten advances FlushedEndOffset now instead of at the end of the turn, if the policy is
// Background and the log has no buffered appends. The buffer of a large batch can then be reused
// while it is still in the CPU cache.
func (l *Log) FlushWritten() {
	if l.config.FlushPolicy == Background && l.chain.Active().BufferedBytes == 0 && l.Failed() == nil {
		l.advanceFlushed(l.logEndOffset)
	}
}

// endTurn writes the buffered appends of the logs in flushQueue, and then advances the flushed
// offsets of those with the Background policy. It loops because their OnFlushed callbacks may
// append again. If a write fails on a full disk although its space was reserved, endTurn stops and
// a later turn retries.
func (h *Home) endTurn() {
	for len(h.flushQueue) > 0 {
		if h.mustRetryWrite(h.writeQueued()) {
			h.endTurnLater()
			return
		}
		queue := h.flushQueue
		h.flushQueue = h.spareQueue[:0]
		for i, l := range queue {
			queue[i] = nil
			l.flushQueued = false
			if l.config.FlushPolicy == Background && l.Failed() == nil {
				l.advanceFlushed(l.logEndOffset)
			}
		}
		h.spareQueue = queue[:0]
	}
}

// writeQueued writes the buffered appends of the logs in flushQueue.
func (h *Home) writeQueued() error {
	for _, l := range h.flushQueue {
		if l.Failed() != nil {
			continue
		}
		if err := l.chain.Active().Flush(); err != nil {
			return err
		}
	}
	return nil
}

// endTurnLater schedules another turn, and so another endTurn, for when the disk may have free
// space.
func (h *Home) endTurnLater() {
	if h.awaitsSpace {
		return
	}
	h.awaitsSpace = true
	h.Loop.Spawn("write what a full disk had no room for", func(t *task.Task) {
		t.Sleep(segment.SpaceRetryInterval)
		h.awaitsSpace = false
	})
}

// flushAtTurnEnd adds the log to those that endTurn writes.
func (l *Log) flushAtTurnEnd() {
	if !l.flushQueued {
		l.flushQueued = true
		l.home.flushQueue = append(l.home.flushQueue, l)
	}
}
