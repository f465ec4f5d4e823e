package log

import (
	"errors"
	"fmt"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
)

// A partition directory costs five inodes and three syncs. A deferred log starts as a State in the
// journal, and pays for its directory only when it is used:
//
//	dirAbsent --first append--> dirUnsynced --first checkpoint--> dirDurable
//
// Until the last step its States are marked as deferred. Their durable point is offset 0, and no
// batch bypasses the journal, so recovery needs nothing from the directory: see
// recover_deferred.go.

// dirStatus is the progress of creating a log's directory.
type dirStatus uint8

const (
	dirDurable dirStatus = iota
	dirAbsent
	dirUnsynced
)

// CreateDeferred is like Create, but creates the log's directory at its first append. Concurrent
// calls share one journal commit, and sync nothing else.
func CreateDeferred(
	t *task.Task, home *Home, topic string, partition kafka.TopicPartition, config Config,
) (*Log, error) {
	dir := DirName(topic, partition.Partition)
	lacksBytes := home.Disk.Full() && !env.OutOfInodes(home.Disk)
	if _, err := home.Disk.List(dir); !errors.Is(err, env.ErrNotExist) || lacksBytes {
		return Create(t, home, topic, partition, config) // it handles both cases
	}
	l := newLog(home, dir, topic, partition, config)
	l.incarnation = home.Journal.Unique()
	l.chain.status, l.chain.segments = dirAbsent, []*segment{newSegment(home.files, dir, 0)}
	if err := l.journalCreation(t); err != nil {
		return nil, fmt.Errorf("create log %s: %w", dir, err)
	}
	return l, nil
}

// ensureDirectory creates the files of a deferred log, without waiting or syncing. After an error
// the log still has none.
func (l *Log) ensureDirectory() error {
	c := &l.chain
	if c.status != dirAbsent {
		return nil
	}
	l.home.newDirectories++
	if err := l.makeDirectory(); err != nil {
		return err
	}
	err := writeMetadata(c.disk, c.dir, l.partition.Topic)
	if err == nil {
		err = c.active().create()
	}
	if err != nil {
		_ = c.active().closeFiles() // they are empty
		l.discardDirectory()
		return err
	}
	c.markUnsynced()
	if l.config.FlushPolicy == Background {
		// The journal lacks the batches, so only a new State lets recovery detect a lost directory.
		l.writer.RequestCheckpoint()
	}
	return nil
}

// directoriesPerStep is the number of directories that a task creates before it yields.
const directoriesPerStep = 16

// Busy reports whether first appends have used up this turn of the loop. A caller that appends to
// many logs must then leave the rest to a task that calls Pace, or it would delay heartbeats.
func (h *Home) Busy() bool { return h.newDirectories >= h.limits.directoriesPerStep }

// Pace yields if the home is Busy. The task then has a whole step, so that others cannot starve it.
func (h *Home) Pace(t *task.Task) {
	h.sometimes("first appends are spread over several turns", h.Busy())
	if h.Busy() {
		t.Yield()
		h.newDirectories = 0
	}
}

// writeMetadata creates or overwrites partition.metadata, without syncing it.
func writeMetadata(disk env.Disk, dir string, id kafka.TopicID) error {
	file, err := createOrOpen(disk, dir+"/"+metadataName)
	if err != nil {
		return err
	}
	text := encodeMetadata(id)
	if err = file.WriteAt(text, 0); err == nil && file.Size() > int64(len(text)) {
		err = file.Truncate(int64(len(text)))
	}
	return errors.Join(err, file.Close())
}

func createOrOpen(disk env.Disk, name string) (env.File, error) {
	file, err := disk.Open(name)
	if errors.Is(err, env.ErrNotExist) {
		return disk.Create(name)
	}
	return file, err
}

// markUnsynced records that the directory and its files exist, but may not be durable.
func (c *chain) markUnsynced() {
	c.disk.root.created++
	c.status, c.created = dirUnsynced, c.disk.root.created
}

// syncCreation makes the directory of a deferred log durable, if it has an unsynced one.
func (c *chain) syncCreation(t *task.Task) error {
	if c.status != dirUnsynced {
		return nil
	}
	file, err := c.disk.Open(c.dir + "/" + metadataName)
	if err == nil {
		err = errors.Join(file.Sync(t), file.Close())
	}
	if err == nil {
		// The kernel may have forgotten a writeback error while the file was closed.
		_, err = readMetadata(t, c.disk, c.dir)
	}
	if err == nil {
		c.dirChanged = false
		err = c.disk.SyncDir(t, c.dir)
	}
	if err == nil {
		err = c.disk.root.sync(t, c.disk, c.created)
	}
	if err != nil {
		return fmt.Errorf("sync the new directory %s: %w", c.dir, err)
	}
	c.status = dirDurable
	return nil
}

// rootSync shares syncs of the log directory among new partition directories.
type rootSync struct {
	// created counts those directories. The first synced of them are durable.
	created, synced int
	syncing         lock
	failed          error
}

// sync makes the first n directories durable.
func (r *rootSync) sync(t *task.Task, disk env.Disk, n int) error {
	r.syncing.acquire(t)
	defer r.syncing.release()
	if r.failed == nil && r.synced < n {
		created := r.created
		r.failed = disk.SyncDir(t, "")
		r.synced = created
	}
	return r.failed
}
