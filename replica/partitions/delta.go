package partitions

import (
	"iter"

	"odradek/core/metadata/image"
	"odradek/core/task"
)

// Changed iterates over the partitions of c.New that are new or differ from those of c.Old. Images
// share unchanged partitions, so skipping one costs a pointer comparison.
func Changed(c image.TopicChange) iter.Seq2[int, *image.Partition] {
	return func(yield func(int, *image.Partition) bool) {
		var old []*image.Partition
		if c.Old != nil && !isDeletion(c) {
			old = c.Old.Partitions()
		}
		for i, p := range c.New.Partitions() {
			if (i >= len(old) || old[i] != p) && !yield(i, p) {
				return
			}
		}
	}
}

// paceChange is called before each partition update between BeginChange and EndChange. It yields at
// intervals, so that a large metadata change does not delay heartbeats and quorum traffic.
func (tbl *Table) paceChange(t *task.Task) {
	full := tbl.updatedInTurn >= tbl.partitionsPerTurn()
	tbl.World.Trace.Sometimes("a metadata change is applied over several turns", full)
	if full {
		tbl.updatedInTurn = 0
		t.Yield()
	}
	tbl.updatedInTurn++
	t.Pace(changeWork)
}

// changeWork is the work of updating a partition, in the units of task.Task.Pace.
const changeWork = 4
