package partitions

import (
	"odradek/broker/internal/storage"
	"odradek/core/task"
)

// dirFailed takes the partitions of a failed log directory offline. They leave the table, so that
// requests get offlineCode.
func (tbl *Table) dirFailed(d *storage.Dir) {
	tbl.World.Loop.Spawn("take replicas offline", func(t *task.Task) {
		// The holder of the lock may be waiting for one of the logs.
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
			// Process exit may have cancelled the change that was adding the route.
			if r := tbl.routes.byID[id.Topic]; r != nil && r.Partition(id.Partition) != nil {
				r.Partitions[id.Partition].Hosted = nil
			}
		}
	})
}
