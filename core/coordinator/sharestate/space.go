package sharestate

import (
	"odradek/core/batch"
	"odradek/core/coordinator"
	"odradek/core/coordinator/sharestate/record"
)

const (
	// recordBytesMax bounds the size of a record without its group ID and its ranges.
	recordBytesMax = 96
	// stepBytesMax limits a batch of several records, so that a step takes about a millisecond.
	stepBytesMax = 256 << 10
	// rangesMax bounds the memory of a share partition to 1.5 MiB, whatever max.message.bytes is.
	rangesMax = 1 << 16
)

// space tracks the size of a batch. Unlike coordinator.Capacity, it measures a record before adding
// it, because one snapshot can fill a batch.
type space struct{ used, limit int }

func (c *Coordinator) newSpace() space {
	return space{limit: min(stepBytesMax, c.options.BatchBytesMax()-batch.HeaderSize)}
}

// take adds a record's size and reports whether the record fits. The first record always fits.
func (s *space) take(r coordinator.Record) bool {
	first := s.used == 0
	s.used += recordBytesMax
	switch r := r.(type) {
	case *record.Update:
		s.used += len(r.Key.Group) + len(r.Value.Ranges)*record.RangeBytes
	case *record.Snapshot:
		if s.used += len(r.Key.Group); r.Value != nil {
			s.used += len(r.Value.Ranges) * record.RangeBytes
		}
	}
	return first || s.used <= s.limit
}

// rangeLimit returns how many ranges a share partition may store.
func (c *Coordinator) rangeLimit(key record.Key) int {
	bytes := c.options.BatchBytesMax() - batch.HeaderSize - recordBytesMax - len(key.Group)
	return min(rangesMax, bytes/record.RangeBytes)
}
