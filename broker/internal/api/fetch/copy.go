package fetch

import (
	"fmt"

	"odradek/core/log"
	"odradek/core/task"
)

// A response pins its segment files until it is sent. Only part of a shard's open files may be
// pinned; see log.Range.Lend. Beyond that limit, records are copied into the response instead. Such
// a response has a lower size limit, so that a paused client holds little memory.

const (
	// copiedBytesMax limits the copied records of a response. It is divided among the shards, each of
	// which gets at least copiedPerLegMin.
	copiedBytesMax  = 1 << 20
	copiedPerLegMin = 64 << 10
)

// copyBudget limits the bytes that a leg (one shard's part of a fetch) copies. It decides which of
// the leg's cold entries are read in this fetch.
type copyBudget struct {
	// left is the remaining budget in bytes. It may become negative.
	left int64
	// extra is the one entry that is read after the budget is spent, or -1 until it is chosen.
	extra int
}

func (leg *fetchLeg) newCopyBudget() copyBudget {
	b := copyBudget{left: leg.handler.copiedPerLeg, extra: -1}
	for _, i := range leg.entries {
		b.left -= int64(len(leg.fetch.entries[i].outcome.copied))
	}
	return b
}

// skips reports whether to defer the cold entry remaining[0] to a later fetch because the budget is
// spent. Sessions and most clients rotate their partitions, so a deferred one soon comes first. For
// clients with a fixed order, one extra entry is chosen at random and read anyway, so that no
// partition starves.
func (b *copyBudget) skips(leg *fetchLeg, remaining []int) bool {
	if b.left > 0 {
		return false
	}
	if b.extra < 0 {
		var cold []int
		for _, i := range remaining {
			if leg.fetch.entries[i].outcome.cold != notCold {
				cold = append(cold, i)
			}
		}
		b.extra = cold[leg.handler.copyOrder.Uint64()%uint64(len(cold))]
	}
	return remaining[0] != b.extra
}

// loadRecords readies an entry's records to be sent: it pins and prefetches them, or copies them.
func (p *partition) loadRecords(t *task.Task, e *fetchEntry, records log.Range) (log.Range, error) {
	h := p.handler
	lent := records.Lend()
	h.World.Trace.Sometimes("a fetch copies records to release their file", !lent)
	if lent {
		e.outcome.records = records
		e.outcome.pin()
		return records, records.Load(t)
	}
	var err error
	if records.Length > h.copiedPerLeg {
		records, err = p.Log.ReadCold(t, e.offset, records.NextOffset, int(h.copiedPerLeg), true)
		if err != nil || records.Length == 0 {
			return records, err
		}
	}
	copied, err := records.ReadAll(t)
	if err == nil && int64(len(copied)) < records.Length {
		err = fmt.Errorf("%w: %s is too short", log.ErrCorrupt, records.File.Name())
	}
	records.File = nil
	e.outcome.records = records
	e.outcome.copied = copied
	h.copiedBytes += int64(len(copied))
	return records, err
}

// CopiedBytes returns the total size of the records that were copied instead of sent from their
// files.
func (h *Handler) CopiedBytes() int64 { return h.copiedBytes }
