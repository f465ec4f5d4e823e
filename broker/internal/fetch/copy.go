package fetch

import (
	"fmt"

	"odradek/core/log"
	"odradek/core/task"
)

// When responses already hold their share of a shard's open files, records are copied into the
// response instead; see log.Range.Lend. A response then counts as full at a lower size, so that a
// paused client holds little memory.

const (
	// copiedBytesMax is that size. Each shard has a part of it, but at least copiedPerLegMin.
	copiedBytesMax  = 1 << 20
	copiedPerLegMin = 64 << 10
)

// copyBudget decides which cold entries of a leg are still read.
type copyBudget struct {
	// left is negative or zero once the leg has copied enough.
	left int64
	// extra is the one entry that is read after that, or -1 until it is chosen.
	extra int
}

func (leg *fetchLeg) newCopyBudget() copyBudget {
	b := copyBudget{left: leg.handler.copiedPerLeg, extra: -1}
	for _, i := range leg.entries {
		b.left -= int64(len(leg.fetch.entries[i].outcome.copied))
	}
	return b
}

// skips reports whether to leave the first of the remaining entries, which is cold, to a later
// fetch. Sessions and most clients rotate their partitions. One entry is also chosen at random, so
// that a client with a fixed order is served from every partition.
func (b *copyBudget) skips(leg *fetchLeg, remaining []int) bool {
	if b.left > 0 {
		return false
	}
	if b.extra < 0 {
		var cold []int
		for _, i := range remaining {
			if leg.fetch.entries[i].outcome.cold {
				cold = append(cold, i)
			}
		}
		b.extra = cold[leg.handler.copyOrder.Uint64()%uint64(len(cold))]
	}
	return remaining[0] != b.extra
}

// load makes an entry's records ready to be sent: it pins and prefetches them, or copies them.
func (h *partition) load(t *task.Task, e *fetchEntry, records log.Range) (log.Range, error) {
	s := h.handler
	lent := records.Lend()
	if s.World.Trace.Sometimes("a fetch copies records to release their file", !lent); lent {
		e.outcome.records = records
		e.outcome.pin()
		return records, records.File.Prefetch(t, records.Position, records.Length)
	}
	var err error
	if records.Length > s.copiedPerLeg {
		records, err = h.Log.ReadCold(t, e.offset, records.NextOffset, int(s.copiedPerLeg), true)
		if err != nil || records.Length == 0 {
			return records, err
		}
	}
	copied, err := records.ReadAll(t)
	if err == nil && int64(len(copied)) < records.Length {
		err = fmt.Errorf("%w: %s is too short", log.ErrCorrupt, records.File.Name())
	}
	records.File, e.outcome.copied = nil, copied
	e.outcome.records = records
	s.copiedBytes += int64(len(copied))
	return records, err
}

// CopiedBytes returns the size of the records that were copied because their files could not be
// lent.
func (s *Handler) CopiedBytes() int64 { return s.copiedBytes }
