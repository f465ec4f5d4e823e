package replication

import (
	"errors"
	"slices"
	"time"

	"odradek/broker/internal/healer"
	"odradek/broker/internal/salvage"
	"odradek/broker/internal/storage"
	"odradek/core/env"
	"odradek/core/task"
)

// tailOffsetsMax limits what keepTail copies.
const tailOffsetsMax = 100_000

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
	for _, s := range m.store.TakeUnassigned(t) {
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
	covered = covered || m.keepTail(t, s)
	if covered {
		m.World.Log.Info("deleting the log of a replaced replica", attrs...)
	} else if s.Keep(t) != nil { // or it would count as covered once retention has passed it
		return false
	}
	m.discardIfCovered(t, s.Dir, s.Name, covered, attrs)
	return true
}

// keepTail copies the records that the leader lacks to a stray of their own, and reports whether it
// did. A leader that crashes often has a few, which should not keep its whole log on the disk.
func (m *Manager) keepTail(t *task.Task, s *replacedLog) bool {
	from := s.leader.common
	if from <= 0 || s.local.end-from > tailOffsetsMax {
		return false
	}
	topic := m.Image.TopicByID(s.Partition.Topic).Name
	name, err := s.Dir.CopyAside(t, s.Name, topic, s.Partition, from)
	if errors.Is(err, env.ErrIO) {
		s.Dir.Fail(err)
	} else if err == nil {
		m.World.Log.Warn("keeping the last records of a replaced replica, which the leader lacks",
			"directory", s.Dir.PathOf(name), "offset", from, "remedy", storage.StrayRemedy)
	}
	return err == nil
}

func (m *Manager) paceVerification(t *task.Task, bytes int) {
	rate := healer.SettingsOf(m.View(m.Image)).BytesPerSecond
	t.Sleep(time.Duration(bytes) * time.Second / time.Duration(rate))
}
