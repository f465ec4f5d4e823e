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

// unassignedFile is an empty file in the stray of a partition that was reassigned while the node
// was down. It is not synced: without it, the stray only stays until an operator deletes it.
const unassignedFile = "/odradek.unassigned"

// Stray is a log that startup has set aside.
type Stray struct {
	Dir       *Dir
	Name      string
	Partition kafka.TopicPartition
}

// TakeUnassigned returns the logs that this or an earlier startup has set aside because their
// partitions were assigned to other brokers. Each partition exists or is known to have been
// deleted. Call it once, on shard 0.
func (s *Store) TakeUnassigned(t *task.Task) (all []Stray) {
	for _, d := range s.Dirs {
		all = append(all, d.markedStrays(t)...)
	}
	for _, stray := range s.unassigned {
		t.Yield()
		if s.accountsFor(stray.Partition) && !slices.Contains(all, stray) {
			stray.mark()
			all = append(all, stray)
		}
	}
	s.unassigned, s.removed = nil, nil
	return all
}

// accountsFor reports whether the metadata has a partition or has shown its deletion. Absence alone
// proves nothing: the metadata may have been lost, or restored from an older backup.
func (s *Store) accountsFor(id kafka.TopicPartition) bool {
	return s.Image.Partition(id) != nil || slices.Contains(s.removed, id.Topic)
}

func (s Stray) mark() {
	if !s.Dir.isHealthy() || s.Dir.store.Stopping {
		return
	}
	file, err := s.Dir.Disk.Create(s.Name + unassignedFile)
	if err == nil {
		err = file.Close()
	}
	if errors.Is(err, env.ErrIO) {
		s.Dir.Fail(err)
	}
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
		id, ok := d.partitionOf(t, name)
		stray := Stray{d, name, id}
		if ok && d.store.accountsFor(id) {
			all = append(all, stray)
		} else {
			stray.WarnUnknown()
		}
	}
	return all
}

// WarnUnknown logs that the stray stays, because nothing shows that its topic was deleted.
func (s Stray) WarnUnknown() {
	s.Dir.store.World.Log.Warn("keeping a replaced replica whose partition is not in the metadata",
		"directory", s.Dir.PathOf(s.Name), "remedy", StrayRemedy)
}

// partitionOf identifies a stray by its name and its topic ID.
func (d *Dir) partitionOf(t *task.Task, name string) (id kafka.TopicPartition, ok bool) {
	prefix := name[:max(strings.LastIndexByte(name, '.'), 0)]
	dash := strings.LastIndexByte(prefix, '-')
	number, err := strconv.ParseInt(prefix[dash+1:], 10, 32)
	id = kafka.TopicPartition{Topic: d.topicIDOf(t, name), Partition: kafka.Partition(number)}
	return id, err == nil
}
