package offset

import (
	"cmp"

	"odradek/core/coordinator"
	"odradek/core/coordinator/group/record"
)

// Brokers before 0.9 stored offsets under another key type. A tombstone with today's type deletes
// such an offset, but compaction does not match the two keys. The offset would therefore return at
// the first load after compaction has dropped the tombstone.

func (k groupKey) compare(other groupKey) int {
	return cmp.Or(cmp.Compare(k.group, other.group), k.key.Compare(other.key))
}

// trackLegacy applies a record with the old key type to s.legacy.
func (s *Store) trackLegacy(r *record.OffsetCommit) {
	at := groupKey{r.Group, Key{r.Topic, r.Partition}}
	if r.Value == nil {
		s.legacy.Delete(at)
	} else {
		s.legacy.Put(at, struct{}{})
	}
}

// DeleteLegacy completes the deletions of Kafka and release 0.4, which write no tombstone with the
// old key type, until the batch is full.
func (s *Store) DeleteLegacy(capacity *coordinator.Capacity, d *coordinator.Decision) {
	for at := range s.legacy.Entries() {
		s.Pace.Work(1)
		if s.Get(at.group, at.key) != nil || s.Unstable(at.group, at.key) {
			continue
		}
		if capacity.Full() {
			d.More = true
			return
		}
		s.WriteTombstone(at.group, at.key, d)
	}
}
