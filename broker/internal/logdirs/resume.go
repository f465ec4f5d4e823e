package logdirs

import (
	"slices"

	"odradek/core/log"
	"odradek/core/task"
	"odradek/replica/storage"
)

// Resume restarts the moves that the previous Odradek or Apache Kafka process did not complete.
// Their incomplete copies are discarded. The healer's moves restart only if the ledger still has
// them. It is called when the shard starts serving.
//
// A move is not resumed if a power loss has removed its copy, or if its topic's name has more than
// 220 characters. Apache Kafka deletes the copy, and leaves the replica in the source.
func (m *Manager) Resume() {
	for _, d := range m.store.Dirs {
		if d.Failed() != nil {
			continue
		}
		for _, name := range slices.Concat(d.Recovered.Futures, d.Recovered.Leftovers) {
			topic, partition, future, ok := log.ParseMoveDir(name)
			if ok && !log.IsTransientMoveDir(name) {
				m.World.Loop.Spawn("resume a move", func(t *task.Task) {
					if m.resume(t, namedPartition{topic, partition}, d) && future {
						m.removeFuture(t, d, name)
					}
				})
			}
		}
	}
	if len(m.store.Dirs) > 1 {
		m.World.Loop.Spawn("resume the healer's moves", func(t *task.Task) {
			m.partitions.BeginChange(t)
			defer m.partitions.EndChange()
			m.FollowLedger()
		})
	}
}

// resume requests a move, and reports whether this shard has the log that was being copied.
func (m *Manager) resume(t *task.Task, p namedPartition, target *storage.Dir) bool {
	m.partitions.BeginChange(t)
	defer m.partitions.EndChange()
	id, _ := m.partitions.PartitionNamed(p.topic, p.partition)
	h := m.partitions.Get(id)
	if h == nil || h.Log.Failed() != nil || h.Dir == target && h.Log.LogEndOffset() == 0 {
		return false // keep the partial copy, which may be the only remaining data
	}
	m.World.Trace.Sometimes("a move is resumed after a restart", h.Dir != target)
	if !m.moves.Has(id) {
		m.moveCode(h, target, byOperator) // moveCode logs any failure
	}
	return true
}

func (m *Manager) removeFuture(t *task.Task, d *storage.Dir, name string) {
	if err := log.RemoveLeftover(t, d.Disk, name); err != nil {
		m.World.Log.Warn("cannot remove a future replica of Apache Kafka", "dir", d.Path, "error", err,
			"remedy", "remove the directory")
	}
}
