package replication

import (
	"slices"
	"time"

	"odradek/broker/internal/healer"
	"odradek/broker/internal/salvage"
	"odradek/broker/internal/storage"
	"odradek/core/task"
)

// replacedLog is a stray with the progress of its verification.
type replacedLog struct {
	storage.Stray
	local  *extent
	leader replacement
}

// DeleteReplaced deletes the logs that startup has set aside because their replicas were replaced
// while the node was down. They would otherwise fill the disk of a node that returns after healing.
// It verifies one leader's log at a time, at the healer's rate, and runs on shard 0.
func (m *Manager) DeleteReplaced(t *task.Task) {
	var waiting []*replacedLog
	for _, s := range m.store.TakeUnassigned() {
		waiting = append(waiting, &replacedLog{Stray: s, leader: replacement{pace: m.paceVerification}})
	}
	for len(waiting) > 0 && !m.Stopping {
		if healer.SettingsOf(m.View(m.Image)).Repairs() {
			waiting = slices.DeleteFunc(waiting,
				func(s *replacedLog) bool { return m.deleteIfReplaced(t, s) })
		}
		t.Sleep(repairPauseMax)
	}
}

// deleteIfReplaced reports whether the stray needs no further attempt.
func (m *Manager) deleteIfReplaced(t *task.Task, s *replacedLog) bool {
	t.Pace(1)
	ended := func() bool {
		return m.Stopping || s.Dir.Failed() != nil || m.Image.Partition(s.Partition) == nil
	}
	if ended() {
		return true
	}
	if p := m.Image.Partition(s.Partition); len(p.ISR) < len(p.Replicas) || s.Dir.IsUnresponsive() {
		return false
	}
	if s.local == nil {
		s.local = new(extentOf(t, salvage.Files{Disk: s.Dir.Disk, Dir: s.Name}))
	}
	covered := false
	err := m.withLeader(s.Partition, func(leader repairSource) (err error) {
		covered, err = s.leader.verify(t, leader, *s.local, s.local.end, ended)
		return err
	})
	if err != nil || ended() {
		return false
	}
	attrs := []any{"directory", s.Dir.PathOf(s.Name)}
	if covered {
		m.World.Log.Info("deleting a replaced replica, whose records the leader has", attrs...)
	}
	m.discardIfCovered(t, s.Dir, s.Name, covered, attrs)
	return true
}

func (m *Manager) paceVerification(t *task.Task, bytes int) {
	rate := healer.SettingsOf(m.View(m.Image)).BytesPerSecond
	t.Sleep(time.Duration(bytes) * time.Second / time.Duration(rate))
}
