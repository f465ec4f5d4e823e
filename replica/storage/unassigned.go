package storage

import (
	"errors"
	"slices"
	"strconv"
	"strings"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
)

// unassignedFile is an empty file that marks the stray of a replica that a reassignment has
// removed. It is not synced: without it, the stray only stays until an operator deletes it.
const unassignedFile = "/odradek.unassigned"

// Stray is the log of a removed replica. Package replication deletes it once that is safe.
type Stray struct {
	Dir       *Dir
	Name      string
	Partition kafka.TopicPartition
}

// Path returns the stray's name for log messages.
func (s Stray) Path() string { return s.Dir.PathOf(s.Name) }

// MarkUnassigned marks the stray of a removed replica, so that later startups find it.
func (d *Dir) MarkUnassigned(name string, id kafka.TopicPartition) Stray {
	stray := Stray{d, name, id}
	if !d.isHealthy() {
		return stray
	}
	file, err := d.Disk.Create(name + unassignedFile)
	if err == nil {
		err = file.Close()
	}
	if errors.Is(err, env.ErrIO) {
		d.Fail(err)
	}
	return stray
}

// TakeUnassigned returns the strays of removed replicas that Reconcile has found or set aside. Each
// partition exists or is known to have been deleted. Absence alone proves nothing: the metadata may
// have been lost, or restored from an older backup. Call it once, on shard 0.
func (s *Store) TakeUnassigned() (all []Stray) {
	for _, stray := range s.unassigned {
		id := stray.Partition
		if s.Image.Partition(id) != nil || slices.Contains(s.removed, id.Topic) {
			all = append(all, stray)
		} else {
			stray.WarnUnknown()
		}
	}
	s.unassigned, s.removed = nil, nil
	return all
}

// Keep leaves the stray to the operator: no later startup returns it.
func (s Stray) Keep(t *task.Task) error {
	err := s.Dir.Disk.Remove(s.Name + unassignedFile)
	if err == nil || errors.Is(err, env.ErrNotExist) {
		err = s.Dir.Disk.SyncDir(t, s.Name)
	}
	if errors.Is(err, env.ErrIO) {
		s.Dir.Fail(err)
	}
	if errors.Is(err, env.ErrNotExist) {
		return nil // an operator has deleted it
	}
	return err
}

// markedStrays returns the strays that have the file. After an error, the next startup finds them.
func (d *Dir) markedStrays(t *task.Task) (all []Stray) {
	if d.failed != nil || d.IsUnresponsive() {
		return nil
	}
	names, _ := d.strays()
	for _, name := range names {
		t.Yield()
		file, err := d.Disk.Open(name + unassignedFile)
		if err != nil {
			continue
		}
		_ = file.Close() // it was only read
		all = append(all, Stray{d, name, d.partitionOf(t, name)})
	}
	return all
}

// WarnUnknown logs that the stray stays, because nothing shows that its topic was deleted.
func (s Stray) WarnUnknown() {
	s.Dir.store.World.Log.Warn("keeping a reassigned replica whose partition is not in the metadata",
		"directory", s.Path(), "remedy", StrayRemedy)
}

// partitionOf identifies a stray by its name and its topic ID. It returns zero if it cannot.
func (d *Dir) partitionOf(t *task.Task, name string) kafka.TopicPartition {
	prefix := name[:max(strings.LastIndexByte(name, '.'), 0)]
	dash := strings.LastIndexByte(prefix, '-')
	number, err := strconv.ParseInt(prefix[dash+1:], 10, 32)
	if err != nil {
		return kafka.TopicPartition{}
	}
	return kafka.TopicPartition{Topic: d.topicIDOf(t, name), Partition: kafka.Partition(number)}
}
