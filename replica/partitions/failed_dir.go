package partitions

import (
	"odradek/core/task"
	"odradek/replica/storage"
)

// dirFailed takes the partitions of a failed log directory offline. It removes them from the table,
// so that requests for them fail with offlineCode.
func (tbl *Table) dirFailed(d *storage.Dir) {
	tbl.World.Loop.Spawn("take replicas offline", func(t *task.Task) {
		// Abandon the logs before taking the BeginChange lock, whose holder may be waiting for one of
		// them.
		for _, hosted := range tbl.All() {
			if hosted.Dir == d {
				hosted.Log.Abandon()
			}
		}
		tbl.BeginChange(t)
		defer tbl.EndChange()
		for hosted := range tbl.paced(t, tbl.All()) {
			if hosted.Dir != d {
				continue
			}
			id := hosted.Partition
			tbl.World.Trace.Sometimes("a leader's log directory fails", hosted.Leads())
			tbl.World.Trace.Event("partition offline", hosted.Topic, int64(id.Partition), 0)
			tbl.retire(t, hosted)
			// The route may be missing if process exit cancelled the task that was adding it.
			if r := tbl.routes.byID[id.Topic]; r != nil && r.Partition(id.Partition) != nil {
				r.Partitions[id.Partition].Hosted = nil
			}
		}
	})
}
