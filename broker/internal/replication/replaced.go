package replication

import (
	"errors"
	"slices"
	"time"

	"odradek/broker/internal/healer"
	"odradek/broker/internal/salvage"
	"odradek/broker/internal/storage"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
)

const (
	// tailOffsetsMax limits what keepTail copies.
	tailOffsetsMax = 100_000
	// tailBackoffMax is the longest wait before a failed copy is retried.
	tailBackoffMax = 5 * time.Minute
)

// replacedLog is a stray with the progress of its verification.
type replacedLog struct {
	storage.Stray
	local  *extent
	leader replacement
	// forks is Manager.forks at startup.
	forks int
	// verdict is nil until the leader's log is verified.
	verdict *verdict
	// A failed copy of the tail is retried at retryAt, which is backoff after the failure.
	retryAt kafka.Instant
	backoff time.Duration
}

// verdict is the result of a verification. Another leader may have fewer records, so it holds only
// until the next election or fork.
type verdict struct {
	epoch kafka.LeaderEpoch
	forks int
	// covered is set if the leader has all the records. Otherwise, it lacks those from common on.
	covered bool
	common  kafka.Offset
}

// DeleteReplaced deletes the logs that startup has set aside because their replicas were replaced
// while the node was down. They would otherwise fill the disk of a node that returns after healing.
// It verifies one leader's log at a time, at the healer's rate, and runs on shard 0.
func (m *Manager) DeleteReplaced(t *task.Task) {
	forks := m.forks
	var waiting []*replacedLog
	for _, s := range m.store.TakeUnassigned(t) {
		waiting = append(waiting, &replacedLog{Stray: s, forks: forks,
			leader: replacement{pace: m.paceVerification}})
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
	if m.Stopping || s.Dir.Failed() != nil {
		return true
	}
	if s.Dir.IsUnresponsive() {
		return false
	}
	// TakeUnassigned omits what the metadata had lost by then, so only a fork can mimic a deletion.
	disposable := m.Image.Partition(s.Partition) == nil
	if disposable && m.forks != s.forks {
		s.WarnUnknown()
		return true
	}
	if !disposable {
		if t.Now() < s.retryAt || !m.verifyReplaced(t, s) {
			return false
		}
		disposable = s.verdict.covered
	}
	if !disposable && s.hasShortTail() {
		if err := m.keepTail(t, s); err != nil {
			return !m.retryTail(t, s, err)
		}
		disposable = true
	}
	attrs := []any{"directory", s.Dir.PathOf(s.Name)}
	if disposable {
		m.World.Log.Info("deleting the log of a replaced replica", attrs...)
	} else if s.Keep(t) != nil { // or it would count as covered once retention has passed it
		return false
	}
	m.discardIfCovered(t, s.Dir, s.Name, disposable, attrs)
	return true
}

// verifyReplaced reports whether the ISR is complete and the leader's log has been verified.
func (m *Manager) verifyReplaced(t *task.Task, s *replacedLog) bool {
	p := m.Image.Partition(s.Partition)
	if len(p.ISR) < len(p.Replicas) {
		return false
	}
	old := s.verdict
	next := &verdict{epoch: p.LeaderEpoch, forks: m.forks}
	if old != nil && old.epoch == next.epoch && old.forks == next.forks {
		return true
	}
	if s.local == nil {
		s.local = new(extentOf(t, salvage.Files{Disk: s.Dir.Disk, Dir: s.Name}))
	}
	ended := func() bool {
		return m.Stopping || s.Dir.Failed() != nil || m.Image.Partition(s.Partition) == nil
	}
	err := m.withLeader(s.Partition, func(leader repairSource) (err error) {
		next.covered, err = s.leader.verify(t, leader, *s.local, s.local.end, ended)
		return err
	})
	if err != nil || ended() {
		return false
	}
	next.common = s.leader.common
	if old != nil { // lost records must not count as covered once retention has passed them
		next.covered = next.covered && old.covered
		next.common = min(next.common, old.common)
	}
	s.verdict = next
	return true
}

func (s *replacedLog) hasShortTail() bool {
	return s.verdict.common > 0 && s.local.end-s.verdict.common <= tailOffsetsMax
}

// keepTail copies the records that the leader lacks to a stray of their own. A leader that crashes
// often has a few, which should not keep its whole log on the disk.
func (m *Manager) keepTail(t *task.Task, s *replacedLog) error {
	from := s.verdict.common
	topic := m.Image.TopicByID(s.Partition.Topic).Name
	name, err := s.Dir.CopyAside(t, s.Name, topic, s.Partition, from)
	if errors.Is(err, env.ErrIO) {
		s.Dir.Fail(err)
	} else if err == nil {
		m.World.Log.Warn("keeping the last records of a replaced replica, which the leader lacks",
			"directory", s.Dir.PathOf(name), "offset", from, "remedy", storage.StrayRemedy)
	}
	return err
}

// retryTail schedules another keepTail after a failure, and reports whether it did. A restart ends
// the retries: a new verification would count the tail as covered once retention has passed it.
func (m *Manager) retryTail(t *task.Task, s *replacedLog, err error) bool {
	_ = s.Keep(t) // the next failure repeats it
	if errors.Is(err, env.ErrNotExist) {
		return false // an operator has deleted the stray
	}
	s.backoff = min(max(2*s.backoff, repairPauseMax), tailBackoffMax)
	s.retryAt = t.Now().Plus(s.backoff)
	m.World.Log.Warn("cannot copy the last records of a replaced replica; keeping its whole log",
		"directory", s.Dir.PathOf(s.Name), "error", err,
		"remedy", "free disk space for the next attempt, or "+storage.StrayRemedy)
	return true
}

func (m *Manager) paceVerification(t *task.Task, bytes int) {
	rate := healer.SettingsOf(m.View(m.Image)).BytesPerSecond
	t.Sleep(time.Duration(bytes) * time.Second / time.Duration(rate))
}
