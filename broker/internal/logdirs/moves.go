package logdirs

import (
	"cmp"
	"errors"
	"time"

	"odradek/broker/internal/partitions"
	"odradek/broker/internal/storage"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/task"
)

const (
	// stepBytes is how much a move copies before it yields.
	stepBytes = 256 << 10
	// Appends are paused while the rest of a log is copied. That rest is at most switchBytesMax, or
	// what was appended in switchRoundMax.
	switchBytesMax = 4 << 20
	switchRoundMax = 100 * time.Millisecond
	// failuresMax is the number of errors, such as a full target, after which a move is abandoned.
	failuresMax = 10
	// pollInterval is the longest that a waiting move takes to notice a change.
	pollInterval = 100 * time.Millisecond
)

var errCancelled = errors.New("the move was cancelled")

// move is a requested move of a replica. It is cancelled by removing it from Manager.moves.
type move struct {
	*log.Move
	hosted  *partitions.Hosted
	target  *storage.Dir
	running bool
}

// requestMove replaces any move of a replica by one to target, which may be its own directory. The
// caller has called BeginChange, so only a detached switch can be running.
func (s *Manager) requestMove(h *partitions.Hosted, target *storage.Dir) error {
	if old, found := s.moves.Get(h.Partition); found {
		if old.hosted == h && old.target == target {
			return nil
		}
		if old.hosted.IsSwitching() {
			return env.ErrHung
		}
		if s.moves.Delete(h.Partition); !old.running {
			s.World.Loop.Spawn("cancel a move", old.End)
		}
	}
	if h.Dir == target {
		return nil
	}
	if err := cmp.Or(h.Log.Failed(), target.Failed()); err != nil {
		return err
	}
	files, err := h.Log.NewMove(target.Logs)
	if err != nil {
		return err
	}
	if s.moves.Put(h.Partition, &move{Move: files, hosted: h, target: target}); !s.moving {
		s.moving = true
		s.World.Loop.Spawn("move replicas", s.moveLoop)
	}
	return nil
}

// moveLoop runs the shard's moves, one at a time.
func (s *Manager) moveLoop(t *task.Task) {
	for s.moves.Len() > 0 && !s.Stopping {
		var next *move
		for _, next = range s.moves.Entries() {
			break
		}
		s.run(t, next)
	}
	s.moving = false
}

func (s *Manager) run(t *task.Task, m *move) {
	h, source := m.hosted, m.hosted.Dir
	m.running = true
	attrs := h.LogAttrs("from", source.Path, "to", m.target.Path)
	err := s.copyAndSwitch(t, m)
	// A failed source may return with the old log, which must not be elected after further appends.
	for err == nil && source.Failed() != nil && s.unreported.Has(h.Partition) && !s.Stopping {
		t.Sleep(reportBackoffMin)
	}
	if s.Stopping {
		return // the directory of the copy makes the next startup resume the move
	}
	if s.isRequested(m) {
		s.moves.Delete(h.Partition)
	}
	s.World.Trace.Sometimes("a replica moves to another directory", err == nil)
	s.World.Trace.Sometimes("a running move is cancelled", errors.Is(err, errCancelled))
	switch {
	case err == nil:
		s.World.Log.Info("moved a replica", attrs...)
	case errors.Is(err, errCancelled):
		s.World.Log.Info("cancelled the move of a replica", attrs...)
	default:
		s.World.Log.Error("cannot move a replica", append(attrs, "error", err,
			"remedy", "check both disks and the free space, and request the move again")...)
	}
	if err != nil && source.Failed() != nil && s.store.IsOnlyISRMember(h.Metadata()) {
		s.keepCopy(t, m)
	}
	m.End(t)
}

// keepCopy sets the copy of a move aside, which may be all that is left of the replica.
func (s *Manager) keepCopy(t *task.Task, m *move) {
	if m.target.Failed() != nil {
		return
	}
	h := m.hosted
	entries, err := m.target.Disk.List("")
	for _, e := range entries {
		topic, partition, future, ok := log.ParseMoveDir(e.Name)
		if ok && !future && topic == h.Topic && partition == h.Partition.Partition && err == nil {
			_, err = m.target.KeepIncompleteCopy(t, e.Name, h.Partition)
		}
	}
	if errors.Is(err, env.ErrIO) {
		m.target.Fail(err)
	}
}

func (s *Manager) isRequested(m *move) bool {
	current, _ := s.moves.Get(m.hosted.Partition)
	return current == m
}

// obstacle returns why a move can never complete, or nil.
func (s *Manager) obstacle(m *move) error {
	if err := cmp.Or(m.hosted.Dir.Failed(), m.target.Failed()); err != nil {
		return err
	}
	if s.Stopping || m.hosted.Retired || !s.isRequested(m) {
		return errCancelled
	}
	return m.hosted.Log.Failed()
}

// copyAndSwitch copies in rounds until the replica is in the target.
func (s *Manager) copyAndSwitch(t *task.Task, m *move) error {
	step := s.World.Limit("bytes per step of a move", 512, stepBytes)
	for failures := 0; m.hosted.Dir != m.target; {
		if err := s.obstacle(m); err != nil {
			return err
		}
		began := t.Now()
		err := m.Copy(t, step, func(bytes int64) error { return s.pace(t, m, bytes) })
		if err == nil {
			err = s.trySwitch(t, m, began)
		}
		if err == nil || s.obstacle(m) != nil {
			continue
		}
		if !errors.Is(err, log.ErrInterrupted) && !errors.Is(err, env.ErrHung) {
			if failures++; failures == failuresMax {
				return err
			}
		}
		t.Sleep(pollInterval)
	}
	return nil
}

// trySwitch switches the replica to its copy if the round has left little to copy.
// A switch that is detached from an unresponsive directory is awaited without the lock.
func (s *Manager) trySwitch(t *task.Task, m *move, roundBegan kafka.Instant) error {
	var result task.Future[struct{}]
	s.partitions.BeginChange(t)
	if due, err := s.isSwitchDue(m, roundBegan); !due {
		result.Resolve(struct{}{}, err)
	} else {
		m.hosted.Switch(t, m.target, func(t *task.Task) { result.Resolve(struct{}{}, s.doSwitch(t, m)) })
	}
	s.partitions.EndChange()
	_, err := result.Await(t, kafka.Never, "a switch of directories")
	return err
}

func (s *Manager) isSwitchDue(m *move, roundBegan kafka.Instant) (bool, error) {
	h := m.hosted
	if err := s.obstacle(m); err != nil {
		return false, err
	}
	if m.target.HasDetachedChanges() || m.target.IsUnresponsive() || h.Dir.IsUnresponsive() {
		return false, log.ErrInterrupted
	}
	copied, _ := m.Progress()
	left := h.Log.SizeBytes() - copied
	if left > int64(s.World.Limit("bytes copied with appends paused", 64<<10, switchBytesMax)) &&
		s.World.Loop.Now().Since(roundBegan) > switchRoundMax {
		return false, nil
	}
	s.World.Trace.Sometimes("a replica switches directories under load", left > 0)
	return true, nil
}

func (s *Manager) doSwitch(t *task.Task, m *move) error {
	h := m.hosted
	if err := m.Switch(t); err != nil {
		return err
	}
	h.Dir = m.target
	if !h.Retired {
		s.store.Place(h.Partition, m.target)
	}
	s.moves.Delete(h.Partition)
	s.World.Trace.Event("replica moved", h.Topic, int64(h.Partition.Partition), int64(h.Dir.Index))
	return nil
}
