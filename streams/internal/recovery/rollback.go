package recovery

import (
	"bytes"
	"slices"

	"odradek/client/gateway"
	"odradek/client/manifest"
)

// confidence says whether undo records lead to the former state.
type confidence int

const (
	impossible confidence = iota
	// probable means that only a compaction that was in progress can have removed a former value.
	probable
	certain
)

// rollBack returns the stores with the records that return them to the state at their ends. Those
// are appended, so standbys and local copies stay valid.
func (c *comparison) rollBack(stores []changelog) ([]changelog, confidence, error) {
	if slices.ContainsFunc(stores, c.isShort) {
		return nil, impossible, nil
	}
	if c.AtLeastOnce {
		return stores, certain, nil // state may be ahead of the offsets, as after a crash
	}
	stores = slices.Clone(stores)
	lowest := certain
	for i, l := range stores {
		records, level, err := c.undo(l, i)
		if err != nil || level == impossible {
			return nil, impossible, err
		}
		stores[i].undo = records
		lowest = min(lowest, level)
	}
	return stores, lowest, nil
}

// isShort reports whether a changelog has lost records below l.end.
func (c *comparison) isShort(l changelog) bool {
	return c.topics[l.Topic].shared(l.id, l.Partition) < l.end
}

// undo returns the value at l.end, or a tombstone, of each key that was written after it.
func (c *comparison) undo(l changelog, store int) ([]gateway.Record, confidence, error) {
	var records []gateway.Record
	index := map[string]int{}
	later := c.rangeFrom(l.TopicPartition, l.end)
	err := manifest.Scan(c.Gateway, later, func(r gateway.Record) bool {
		if _, seen := index[string(r.Key)]; !seen {
			index[string(r.Key)] = len(records)
			records = append(records,
				gateway.Record{Key: bytes.Clone(r.Key), Timestamp: r.Timestamp, Offset: gateway.NoOffset})
		}
		return true
	})
	if err != nil || len(records) == 0 || l.end == 0 {
		return records, certain, err
	}
	removed := removals{store: store}
	superseded := false // a key has two records below l.end, so no compaction has passed it
	whole := c.rangeFrom(l.TopicPartition, 0)
	err = manifest.Scan(c.Gateway, whole, func(r gateway.Record) bool {
		removed.observe(r)
		if i, written := index[string(r.Key)]; written && r.Offset < l.end {
			superseded = superseded || records[i].Offset != gateway.NoOffset
			r.Headers = nil
			records[i] = r.Clone()
		}
		return true
	})
	gapEnd := removed.end
	if removed.checked < l.end {
		gapEnd = l.end
	}
	precedesGap := func(r gateway.Record) bool { return r.Offset+1 < gapEnd }
	switch {
	case !slices.ContainsFunc(records, precedesGap):
		return records, certain, err
	case superseded && gapEnd <= l.end:
		return records, probable, err
	}
	return nil, impossible, err
}

// removals finds where compaction has removed committed records of a changelog. Missing offsets do
// not show that, because a restore also removes markers and aborted records.
type removals struct {
	store int   // the index in Checkpoint.Stores
	total int64 // what the next checkpoint must count if nothing is missing
	// No record was removed from end up to checked.
	end, checked int64
}

func (m *removals) observe(r gateway.Record) {
	m.total++
	checkpoint, ok := decodeCheckpoint(checkpointOf(r))
	if !ok || m.store >= len(checkpoint.Stores) {
		return
	}
	if total := checkpoint.Stores[m.store].Total; total != m.total {
		m.total = total
		m.end = r.Offset
	}
	m.checked = r.Offset + 1
}
