package replication

import (
	"errors"

	"odradek/broker/internal/partitions"
	"odradek/broker/internal/salvage"
	"odradek/broker/internal/storage"
	"odradek/core/env"
	"odradek/core/log"
	"odradek/core/task"
)

// NoteFork is called when the shard has switched to the metadata of a recovered quorum, which may
// lack topics that were never deleted.
func (m *Manager) NoteFork() { m.forks++ }

// VerifyReassigned deletes the stray log of a replica that a reassignment has removed, once the
// leader's log is verified. Unless a new replica has validated that log, the stray may have the
// last intact copy of a batch. In any case it may have records that an unclean election has lost.
// If the node restarts before the verification ends, the stray log stays until an operator deletes
// it.
func (m *Manager) VerifyReassigned(hosted *partitions.Hosted, stray string, validated bool) {
	h, id, dir := m.stateOf(hosted), hosted.Partition, hosted.Dir
	local, offline := h.openExtent(h.HighWatermark()), !errors.Is(h.Log.Failed(), log.ErrClosed)
	attrs := h.LogAttrs("directory", dir.PathOf(stray))
	forks := m.forks
	ended := func() bool { return m.Stopping || dir.Failed() != nil }
	m.World.Log.Info("set a reassigned replica aside until the leader's log is verified", attrs...)
	m.World.Loop.Spawn("verify the remaining replica", func(t *task.Task) {
		if offline {
			local = extentOf(t, salvage.Files{Disk: dir.Disk, Dir: stray})
		}
		var r replacement
		if validated {
			r.first = local.end // only the leader epochs remain to be compared
		}
		covered := true // stays true only if the topic was deleted or the leader has the records
		done := m.awaitReplacement(t, attrs, "if the leader is corrupt, assign the partition to this "+
			"broker again, which repairs it from this directory", ended, func(t *task.Task) error {
			if m.Image.Partition(id) == nil {
				covered = m.forks == forks
				return nil
			}
			return m.withLeader(id, func(leader repairSource) (err error) {
				covered, err = r.verify(t, leader, local, local.end, ended)
				return err
			})
		})
		if done {
			m.discardIfCovered(t, dir, stray, covered, attrs)
		}
	})
}

// discardIfCovered deletes a stray if the leader has its records, and otherwise logs that it stays.
func (m *Manager) discardIfCovered(t *task.Task, dir *storage.Dir, stray string, covered bool,
	attrs []any) {
	if !covered {
		m.World.Log.Warn("keeping a reassigned replica with records that the leader lacks",
			append(attrs, "remedy", storage.StrayRemedy)...)
	} else if err := dir.RemoveStray(t, stray); errors.Is(err, env.ErrIO) {
		dir.Fail(err)
	}
}
