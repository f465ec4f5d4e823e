package group

import (
	"iter"

	"odradek/core/coordinator/group/record"
)

// Inspect returns the group with the ID, or nil. The caller must not modify it.
func (c *Coordinator) Inspect(id string) Group { return c.group(id) }

// Stored yields the contents of the fully compacted log: the latest record of each key, without
// tombstones. Replaying these records restores the persistent state. Stored is for tests and
// inspection.
func (c *Coordinator) Stored() iter.Seq[record.Record] {
	return func(yield func(record.Record) bool) {
		for id, g := range c.groups.Entries() {
			for r := range g.Stored() {
				if !yield(r) {
					return
				}
			}
			for key, value := range c.offsets.Of(id) {
				if !yield(&record.OffsetCommit{Group: id, Topic: key.Topic, Partition: key.Partition,
					Value: value}) {
					return
				}
			}
		}
	}
}
