package logdirs

import (
	"slices"

	"odradek/broker/internal/storage"
	"odradek/core/log"
	"odradek/core/task"
)

// Resume restarts the moves that the previous process, ours or Apache Kafka's, did not complete.
// Their incomplete copies are discarded. It is called when the shard starts serving.
func (s *Manager) Resume() {
	for _, d := range s.store.Dirs {
		if d.Failed() != nil {
			continue
		}
		for _, name := range slices.Concat(d.Recovered.Futures, d.Recovered.Leftovers) {
			if topic, partition, future, ok := log.ParseMoveDir(name); ok {
				s.World.Loop.Spawn("resume a move", func(t *task.Task) {
					if s.resume(t, namedPartition{topic, partition}, d) && future {
						s.removeFuture(t, d, name)
					}
				})
			}
		}
	}
}

// resume requests a move, and reports whether this shard has the log that was being copied.
func (s *Manager) resume(t *task.Task, p namedPartition, target *storage.Dir) bool {
	s.partitions.BeginChange(t)
	defer s.partitions.EndChange()
	id, _ := s.partitions.PartitionNamed(p.topic, p.partition)
	h := s.partitions.Get(id)
	if h == nil || h.Log.Failed() != nil || h.Dir == target && h.Log.LogEndOffset() == 0 {
		return false // the copy may be all that is left
	}
	s.World.Trace.Sometimes("a move is resumed after a restart", h.Dir != target)
	if !s.moves.Has(id) {
		s.moveCode(h, target) // it logs a failure
	}
	return true
}

func (s *Manager) removeFuture(t *task.Task, d *storage.Dir, name string) {
	if err := log.RemoveLeftover(t, d.Disk, name); err != nil {
		s.World.Log.Warn("cannot remove a future replica of Apache Kafka", "dir", d.Path, "error", err,
			"remedy", "remove the directory")
	}
}
