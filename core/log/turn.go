package log

import (
	"errors"

	"odradek/core/env"
	"odradek/core/log/internal/segment"
	"odradek/core/task"
)

// FlushWritten has what was appended count as flushed now, and tells who waits for
// it, where that would happen at the turn's end anyway: under Background, when
// nothing of the log is gathered. Then the memory that a large batch came in is free
// for the next one while it is still in the processor's cache.
func (l *Log) FlushWritten() {
	if l.config.FlushPolicy == Background && l.chain.Active().BufferedBytes == 0 && l.Failed() == nil {
		l.moveFlushed(l.logEndOffset)
	}
}

// endTurn writes what the turn has gathered. Then those logs are flushed whose
// appends count as flushed once they are in the page cache, and whoever waited for
// that may append again. Where a full disk does not keep its promise of room, all that
// waits for it.
func (h *Home) endTurn() {
	for h.gathering.Pending() || len(h.moved) > 0 {
		err := h.gathering.Flush()
		if errors.Is(err, env.ErrNoSpace) {
			h.endTurnLater()
			return
		}
		if err != nil {
			h.Journal.Fail(err)
			h.gathering.Discard()
		}
		moved := h.moved
		h.moved = h.movedBefore[:0]
		for i, l := range moved {
			moved[i] = nil
			l.moves = false
			if l.Failed() == nil {
				l.moveFlushed(l.logEndOffset)
			}
		}
		h.movedBefore = moved[:0]
	}
}

// endTurnLater has a turn come, and so endTurn, when the disk may have room again.
func (h *Home) endTurnLater() {
	if h.waitsForRoom {
		return
	}
	h.waitsForRoom = true
	h.Loop.Spawn("write what a full disk had no room for", func(t *task.Task) {
		t.Sleep(segment.SpaceRetryInterval)
		h.waitsForRoom = false
	})
}

// movesAtTurnEnd has the log's flushedEndOffset follow its end when what the turn
// brought has been written.
func (l *Log) movesAtTurnEnd() {
	if !l.moves {
		l.moves = true
		l.home.moved = append(l.home.moved, l)
	}
}
