package log

import (
	"errors"
	"fmt"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log/internal/segment"
	"odradek/core/task"
)

// A partition directory costs five inodes and three syncs. A deferred log starts as a State in the
// journal, and gets its directory only when it is used:
//
//	DirAbsent --first append--> dirUnsynced --first checkpoint--> DirDurable
//
// Until the directory is durable, the log's States are marked as deferred. Their durable point is
// offset 0 and even large batches are journaled whole, so recovery needs nothing from the
// directory: see recover_deferred.go.
//
// Creating all directories and calling syncfs once would also wait for other programs' writes.

// CreateDeferred is like Create, but creates the log's directory at its first append. Concurrent
// calls share one journal commit, and sync nothing else.
func CreateDeferred(
	t *task.Task, home *Home, topic string, partition kafka.TopicPartition, config Config,
) (*Log, error) {
	dir := DirName(topic, partition.Partition)
	lacksBytes := home.Disk.Full() && !home.Disk.OutOfInodes()
	if _, err := home.Disk.List(dir); !errors.Is(err, env.ErrNotExist) || lacksBytes {
		// Create handles an existing directory and a full disk
		return Create(t, home, topic, partition, config)
	}
	l := newLog(home, dir, topic, partition, config)
	l.incarnation = home.Journal.Unique()
	l.chain.Status = segment.DirAbsent
	l.chain.Segments = []*segment.Segment{segment.New(home.files, dir, 0)}
	if err := l.journalCreation(t); err != nil {
		return nil, fmt.Errorf("create log %s: %w", dir, err)
	}
	return l, nil
}

// ensureDirectory creates the directory and files of a deferred log, without waiting or syncing.
// After an error the log still has no directory.
func (l *Log) ensureDirectory() error {
	c := &l.chain
	if c.Status != segment.DirAbsent {
		return nil
	}
	l.home.newDirectories++
	if err := l.createDirectory(); err != nil {
		return err
	}
	if err := c.CreateFiles(l.partition.Topic); err != nil {
		l.discardDirectory()
		return err
	}
	if l.config.FlushPolicy == Background {
		// Background appends are not journaled. Recovery can therefore detect the loss of the directory
		// only if a new State records that it exists.
		l.writer.RequestCheckpoint()
	}
	return nil
}

// directoriesPerStep is the number of directories that a task creates before it yields.
const directoriesPerStep = 16

// Busy reports whether this loop turn has reached its limit of new directories for deferred logs. A
// caller that appends to many logs must then continue in a task that calls Pace, because a long
// turn would delay heartbeats.
func (h *Home) Busy() bool { return h.newDirectories >= h.limits.directoriesPerStep }

// Pace yields if Busy is true. It then resets the directory count, so that other tasks cannot
// starve the caller.
func (h *Home) Pace(t *task.Task) {
	h.sometimes("first appends are spread over several turns", h.Busy())
	if h.Busy() {
		t.Yield()
		h.newDirectories = 0
	}
}
