package partitions

import (
	"odradek/broker/internal/storage"
	"odradek/core/task"
)

// dirFailed takes the partitions of a failed log directory offline. They leave the table, so that
// requests get offlineCode.
func (s *Table) dirFailed(d *storage.Dir) {
	s.World.Loop.Spawn("take replicas offline", func(t *task.Task) {
		// The holder of the lock may be waiting for one of the logs.
		for _, hosted := range s.All() {
			if hosted.Dir == d {
				hosted.Log.Abandon()
			}
		}
		s.BeginChange(t)
		defer s.EndChange()
		for hosted := range s.paced(t, s.All()) {
			if hosted.Dir != d {
				continue
			}
			id := hosted.Partition
			s.World.Trace.Sometimes("a leader's log directory fails", hosted.Leads())
			s.World.Trace.Event("partition offline", hosted.Topic, int64(id.Partition), 0)
			s.retire(t, hosted)
			// The end of the process may have cancelled the change that was adding the route.
			if r := s.routes.byID[id.Topic]; r != nil && r.Partition(id.Partition) != nil {
				r.Partitions[id.Partition].Hosted = nil
			}
		}
	})
}
