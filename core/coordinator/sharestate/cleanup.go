package sharestate

import (
	"slices"

	"odradek/core/coordinator"
	"odradek/core/coordinator/sharestate/record"
	"odradek/core/kafka"
)

// Scan is the position of a pass over all share partitions, which can take several steps. It must
// be discarded if the records of a step cannot be written.
type Scan struct {
	next record.Key
	// records is the number of log records when the pass started.
	records int
}

// BeginScan starts a pass for SnapshotAll or RemoveTopics.
func (c *Coordinator) BeginScan() *Scan { return &Scan{records: c.records} }

// Redundant returns the number of records by which the log would shrink after a SnapshotAll pass
// and the deletion of all earlier records.
func (c *Coordinator) Redundant() int { return c.records - c.Len() }

// SnapshotAll performs one step of a pass that writes a snapshot of every share partition, so that
// the old records of idle ones can be deleted too. Once the last step is committed, all records
// written before BeginScan can be deleted.
func (c *Coordinator) SnapshotAll(m coordinator.Moment, s *Scan) coordinator.Decision {
	return c.scan(s, func(key record.Key, p *partition) *record.Snapshot {
		state := p.State
		state.SnapshotEpoch, state.Written = p.SnapshotEpoch+1, m.Wall
		state.Ranges = slices.Clone(p.Ranges)
		return &record.Snapshot{Key: key, Value: &state}
	})
}

// Pruned updates the record count after the caller has deleted the log records that precede s, a
// completed SnapshotAll pass.
func (c *Coordinator) Pruned(s *Scan) { c.records -= s.records }

// RemoveTopics writes tombstones for the share partitions of deleted topics.
func (c *Coordinator) RemoveTopics(s *Scan, deleted func(kafka.TopicID) bool) coordinator.Decision {
	return c.scan(s, func(key record.Key, _ *partition) *record.Snapshot {
		if !deleted(key.Partition.Topic) {
			return nil
		}
		return &record.Snapshot{Key: key}
	})
}

// visitsPerStep limits the share partitions that one step of a pass inspects.
const visitsPerStep = 4096

// scan collects the records that visit returns until a batch is full or the step ends.
func (c *Coordinator) scan(s *Scan, visit func(record.Key, *partition) *record.Snapshot) (
	d coordinator.Decision) {
	space := c.newSpace()
	visits := 0
	for key, p := range c.partitions.From(s.next) {
		if visits == visitsPerStep {
			s.next, d.More = key, true
			break
		}
		visits++
		r := visit(key, p)
		if r == nil {
			continue
		}
		if !space.take(r) {
			s.next, d.More = key, true
			break
		}
		d.Write(r)
	}
	return d
}
