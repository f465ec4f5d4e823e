package segment

import (
	"errors"
	"fmt"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log/internal/filename"
	"odradek/core/log/internal/textfile"
	"odradek/core/task"
)

// dirStatus is the progress of creating a log's directory.
type dirStatus uint8

// The states of a directory. A deferred log, whose directory is created only at its first append,
// goes from DirAbsent through dirUnsynced to DirDurable.
const (
	DirDurable dirStatus = iota
	DirAbsent
	dirUnsynced
)

// CreateFiles creates partition.metadata and the segment of a deferred log, without syncing them.
func (c *Chain) CreateFiles(id kafka.TopicID) error {
	err := textfile.WriteMetadata(c.disk, c.Dir, id)
	if err == nil {
		err = c.Active().create()
	}
	if err != nil {
		_ = c.Active().CloseFiles() // the files are empty, so a close error loses no data
		return err
	}
	c.MarkUnsynced()
	return nil
}

// MarkUnsynced records that the directory and its files exist, but may not be durable.
func (c *Chain) MarkUnsynced() {
	c.disk.root.created++
	c.Status, c.created = dirUnsynced, c.disk.root.created
}

// SyncCreation makes the directory of a deferred log durable, if it has an unsynced one.
func (c *Chain) SyncCreation(t *task.Task) error {
	if c.Status != dirUnsynced {
		return nil
	}
	file, err := c.disk.Open(c.Dir + "/" + filename.PartitionMetadata)
	if err == nil {
		err = errors.Join(file.Sync(t), file.Close())
	}
	if err == nil {
		// Read the file back to verify it: the kernel may have dropped a writeback error while the file
		// was closed, and the sync would then have succeeded.
		_, err = textfile.ReadMetadata(t, c.disk, c.Dir)
	}
	if err == nil {
		c.DirDirty = false
		err = c.disk.SyncDir(t, c.Dir)
	}
	if err == nil {
		err = c.disk.root.sync(t, c.disk, c.created)
	}
	if err != nil {
		return fmt.Errorf("sync the new directory %s: %w", c.Dir, err)
	}
	c.Status = DirDurable
	return nil
}

// rootSync lets new partition directories share one sync of their parent, the log directory.
type rootSync struct {
	// created counts the new partition directories, and synced counts the durable ones.
	created, synced int
	syncing         task.Lock
	failed          error
}

// sync makes the first n directories durable.
func (r *rootSync) sync(t *task.Task, disk env.Disk, n int) error {
	r.syncing.Acquire(t, runningSync)
	defer r.syncing.Release()
	if r.failed == nil && r.synced < n {
		created := r.created
		r.failed = disk.SyncDir(t, "")
		r.synced = created
	}
	return r.failed
}
