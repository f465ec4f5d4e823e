package janitor

import (
	"crypto/sha256"
	"errors"
	"slices"
	"strconv"

	"odradek/controller"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/remote"
	"odradek/core/task"
)

// earlierBackupsMin is how many backups of earlier generations are always kept, because the latest
// may be that of a cluster which has restored only some topics.
const earlierBackupsMin = 2

// oldBackups is the state of the deletion of earlier generations' backups.
type oldBackups struct {
	// needed is the result of generationsWithTopics at the last deletion.
	needed  []int64
	failure failure
}

// deleteOldBackups deletes the backups that no restore needs, once this generation has its own. It
// returns when to call it again.
func (m *term) deleteOldBackups(t *task.Task) (due kafka.Instant) {
	old := &m.backup.old
	if m.owner.Generation <= earlierBackupsMin+1 || m.backup.digest == [sha256.Size]byte{} {
		return kafka.Never
	}
	needed, known := m.generationsWithTopics()
	if !known || slices.Equal(needed, old.needed) {
		return kafka.Never
	}
	if t.Now() < old.failure.retryAt {
		return old.failure.retryAt
	}
	err := m.deleteBackupsExcept(t, slices.Clone(needed))
	m.note(&old.failure, err)
	if err != nil {
		return old.failure.retryAt
	}
	old.needed = needed
	return kafka.Never
}

// generationsWithTopics returns this generation, and those whose topics can still be restored.
func (m *term) generationsWithTopics() (generations []int64, known bool) {
	generations = []int64{m.owner.Generation}
	for _, d := range m.directories {
		if !d.read && d.absentUntil == 0 {
			return nil, false
		}
		if !controller.IsInternal(d.topic.Name) {
			generations = append(generations, d.topic.Generation)
		}
	}
	slices.Sort(generations)
	return slices.Compact(generations), true
}

// deleteBackupsExcept keeps the given and the latest generations, and those that were restored into
// them, because a repeated restore reads its source again.
func (m *term) deleteBackupsExcept(t *task.Task, kept []int64) error {
	all, err := m.bucket.Backups(t)
	if err != nil {
		return err
	}
	count, _ := slices.BinarySearch(all, m.owner.Generation)
	candidates := all[:max(count-earlierBackupsMin, 0)]
	kept = append(kept, all[len(candidates):count]...)
	var sources []int64
	for _, generation := range kept {
		var state struct {
			Source int64 `json:"source"`
		}
		_, err := m.bucket.Read(t, "restores/"+strconv.FormatInt(generation, 10), &state)
		if errors.Is(err, remote.ErrCorrupt) {
			return nil // any backup may be its source
		} else if err != nil && !errors.Is(err, env.ErrNotExist) {
			return err
		}
		sources = append(sources, state.Source)
	}
	for _, generation := range candidates {
		if slices.Contains(kept, generation) || slices.Contains(sources, generation) {
			continue
		}
		if err := m.bucket.Delete(t, remote.BackupKey(generation)); err != nil {
			return err
		}
		m.World.Log.Info("deleted an old metadata backup", "generation", generation)
	}
	return nil
}
