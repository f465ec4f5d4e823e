package logdirs

import (
	"cmp"
	"errors"
	"time"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/task"
	"odradek/replica/partitions"
	"odradek/replica/storage"
)

const (
	// stepBytes is the number of bytes that a move copies before it yields.
	stepBytes = 256 << 10
	// A move pauses appends while it copies the rest of the log and switches directories. To keep the
	// pause short, it switches only if at most switchBytesMax bytes remain, or if the last round of
	// copying took at most switchRoundMax.
	switchBytesMax = 4 << 20
	switchRoundMax = 100 * time.Millisecond
	// failuresMax is the number of errors, such as a full target, after which a move is abandoned.
	failuresMax = 10
	// pollInterval is the longest that a waiting move takes to notice a change.
	pollInterval = 100 * time.Millisecond
)

var errCancelled = errors.New("the move was cancelled")

// requester is the origin of a move.
type requester int

const (
	byOperator requester = iota
	byHealer
)

// move is a requested move of a replica. It is cancelled by removing it from Manager.moves.
type move struct {
	*log.Move
	hosted  *partitions.Hosted
	target  *storage.Dir
	running bool
	// healing is set if the healer has requested the move. size is then that of the log when the move
	// was last throttled, less the appended bytes that have not been deducted from a step yet.
	healing bool
	size    int64
}

// requestMove starts moving a replica to target and cancels any other move of that replica. If the
// replica is already in target, it only cancels. The caller holds the BeginChange lock. It returns
// ErrHung if the other move is still switching directories: a switch outlasts that lock only if it
// is stuck on an unresponsive directory.
func (m *Manager) requestMove(h *partitions.Hosted, target *storage.Dir, by requester) error {
	if old, found := m.moves.Get(h.Partition); found {
		// An operator's request replaces the healer's move, which a restart would not resume.
		takesOver := old.healing && by == byOperator && !old.hosted.IsSwitching()
		if old.hosted == h && old.target == target && !takesOver {
			return nil
		}
		if old.hosted.IsSwitching() {
			return env.ErrHung
		}
		if m.moves.Delete(h.Partition); !old.running {
			m.World.Loop.Spawn("cancel a move", old.End)
		}
	}
	if h.Dir == target {
		return nil
	}
	if err := cmp.Or(h.Log.Failed(), target.Failed()); err != nil {
		return err
	}
	newMove := h.Log.NewMove
	if by == byHealer {
		newMove = h.Log.NewTransientMove
	}
	files, err := newMove(target.Logs)
	if err != nil {
		return err
	}
	mv := &move{Move: files, hosted: h, target: target, healing: by == byHealer,
		size: h.Log.SizeBytes()}
	if m.moves.Put(h.Partition, mv); !m.moving {
		m.moving = true
		m.World.Loop.Spawn("move replicas", m.moveLoop)
	}
	return nil
}

// moveLoop runs the shard's moves, one at a time.
func (m *Manager) moveLoop(t *task.Task) {
	for m.moves.Len() > 0 && !m.Stopping {
		var next *move
		for _, next = range m.moves.Entries() {
			break
		}
		m.run(t, next)
	}
	m.moving = false
}

func (m *Manager) run(t *task.Task, mv *move) {
	h, source := mv.hosted, mv.hosted.Dir
	mv.running = true
	attrs := h.LogAttrs("from", source.Path, "to", mv.target.Path)
	err := m.copyAndSwitch(t, mv)
	// A failed source directory may come back after a restart with an outdated log, which must not
	// become the leader's. Wait until the metadata has the new directory.
	for err == nil && source.Failed() != nil && m.unreported.Has(h.Partition) && !m.Stopping {
		t.Sleep(reportBackoffMin)
	}
	if m.Stopping {
		return // the next startup finds the partial copy and resumes the move
	}
	if m.isRequested(mv) {
		m.moves.Delete(h.Partition)
	}
	m.World.Trace.Sometimes("a replica moves to another directory", err == nil)
	m.World.Trace.Sometimes("a running move is cancelled", errors.Is(err, errCancelled))
	switch {
	case err == nil:
		m.World.Log.Info("moved a replica", attrs...)
	case errors.Is(err, errCancelled):
		m.World.Log.Info("cancelled the move of a replica", attrs...)
	default:
		m.World.Log.Error("cannot move a replica", append(attrs, "error", err,
			"remedy", "check both disks and the free space, and request the move again")...)
	}
	if err != nil && source.Failed() != nil && m.store.IsOnlyISRMember(h.Metadata()) {
		m.keepCopy(t, mv)
	}
	mv.End(t)
}

// keepCopy preserves a move's partial copy, which may be the replica's only remaining data.
func (m *Manager) keepCopy(t *task.Task, mv *move) {
	if mv.target.Failed() != nil {
		return
	}
	h := mv.hosted
	entries, err := mv.target.Disk.List("")
	for _, e := range entries {
		topic, partition, future, ok := log.ParseMoveDir(e.Name)
		if ok && !future && topic == h.Topic && partition == h.Partition.Partition && err == nil {
			_, err = mv.target.KeepIncompleteCopy(t, e.Name, h.Partition)
		}
	}
	if errors.Is(err, env.ErrIO) {
		mv.target.Fail(err)
	}
}

func (m *Manager) isRequested(mv *move) bool {
	current, _ := m.moves.Get(mv.hosted.Partition)
	return current == mv
}

// abortReason returns the error that prevents a move from ever completing, or nil.
func (m *Manager) abortReason(mv *move) error {
	if err := cmp.Or(mv.hosted.Dir.Failed(), mv.target.Failed()); err != nil {
		return err
	}
	if m.Stopping || mv.hosted.Retired || !m.isRequested(mv) {
		return errCancelled
	}
	return mv.hosted.Log.Failed()
}

// copyAndSwitch copies in rounds until the replica is in the target.
func (m *Manager) copyAndSwitch(t *task.Task, mv *move) error {
	step := m.World.Limit("bytes per step of a move", 512, stepBytes)
	for failures := 0; mv.hosted.Dir != mv.target; {
		if err := m.abortReason(mv); err != nil {
			return err
		}
		mv.target.RecordMove(t, mv.hosted.Partition)
		began := t.Now()
		err := mv.Copy(t, step, func(bytes int64) error { return m.pace(t, mv, bytes) })
		if err == nil {
			err = m.trySwitch(t, mv, began)
		}
		if err == nil || m.abortReason(mv) != nil {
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

// trySwitch switches the replica to its copy if little remains to be copied. If a directory is
// unresponsive, the switch continues in the background, and trySwitch releases the BeginChange lock
// before waiting for the result.
func (m *Manager) trySwitch(t *task.Task, mv *move, roundBegan kafka.Instant) error {
	var result task.Future[struct{}]
	m.partitions.BeginChange(t)
	if due, err := m.isSwitchDue(mv, roundBegan); !due {
		result.Resolve(struct{}{}, err)
	} else {
		mv.hosted.Switch(t, mv.target,
			func(t *task.Task) { result.Resolve(struct{}{}, m.doSwitch(t, mv)) })
	}
	m.partitions.EndChange()
	_, err := result.Await(t, kafka.Never, "a switch of directories")
	return err
}

func (m *Manager) isSwitchDue(mv *move, roundBegan kafka.Instant) (bool, error) {
	h := mv.hosted
	if err := m.abortReason(mv); err != nil {
		return false, err
	}
	if mv.target.HasDetachedChanges() || mv.target.IsUnresponsive() || h.Dir.IsUnresponsive() {
		return false, log.ErrInterrupted
	}
	copied, _ := mv.Progress()
	left := h.Log.SizeBytes() - copied
	if left > int64(m.World.Limit("bytes copied with appends paused", 64<<10, switchBytesMax)) &&
		m.World.Loop.Now().Since(roundBegan) > switchRoundMax {
		return false, nil
	}
	m.World.Trace.Sometimes("a replica switches directories under load", left > 0)
	return true, nil
}

func (m *Manager) doSwitch(t *task.Task, mv *move) error {
	h := mv.hosted
	err := mv.Switch(t)
	if err == nil {
		h.Dir = mv.target
	}
	if !h.Retired {
		h.Dir.RecordSwitch(h.Log, h.Partition)
	}
	if err != nil {
		return err
	}
	if !h.Retired {
		m.store.Place(h.Partition, mv.target)
	}
	m.moves.Delete(h.Partition)
	m.World.Trace.Event("replica moved", h.Topic, int64(h.Partition.Partition), int64(h.Dir.Index))
	return nil
}
