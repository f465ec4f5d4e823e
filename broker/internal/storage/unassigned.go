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
// partitions were assigned to other brokers. Call it once, on shard 0.
func (s *Store) TakeUnassigned(t *task.Task) (all []Stray) {
	for _, d := range s.Dirs {
		all = append(all, d.markedStrays(t)...)
	}
	for _, stray := range s.unassigned {
		t.Yield()
		if s.Image.Partition(stray.Partition) != nil && !slices.Contains(all, stray) {
			stray.mark()
			all = append(all, stray)
		}
	}
	s.unassigned = nil
	return all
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
		if id, ok := d.partitionOf(t, name); ok {
			all = append(all, Stray{d, name, id})
		}
	}
	return all
}

// partitionOf identifies a stray by its name and its topic ID.
func (d *Dir) partitionOf(t *task.Task, name string) (id kafka.TopicPartition, ok bool) {
	prefix := name[:max(strings.LastIndexByte(name, '.'), 0)]
	dash := strings.LastIndexByte(prefix, '-')
	number, err := strconv.ParseInt(prefix[dash+1:], 10, 32)
	topic := d.store.Image.Topic(prefix[:max(dash, 0)])
	if err != nil || topic == nil {
		return id, false
	}
	id = kafka.TopicPartition{Topic: topic.ID, Partition: kafka.Partition(number)}
	return id, d.hasTopicID(t, name, topic.ID)
}
