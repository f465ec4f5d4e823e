package log

import (
	"errors"
	"fmt"

	"odradek/core/env"
	"odradek/core/internal/fileio"
	"odradek/core/journal"
	"odradek/core/kafka"
	"odradek/core/log/internal/filename"
	"odradek/core/log/internal/segment"
	"odradek/core/task"
)

// SetAside closes the log and keeps its files. As in Kafka, it durably renames the directory to
// <topic>-<partition>.<unique>-stray, and returns that name. Recovery ignores the directory unless
// an operator renames it back. A deferred log without a directory is removed, and the name is
// empty.
func (l *Log) SetAside(t *task.Task) (dir string, err error) {
	if l.chain.Status == segment.DirAbsent {
		return "", l.Remove(t)
	}
	l.observe(observer.LogRemoving)
	l.forbidSwaps(t)
	defer l.allowSwaps()
	dir, deletion, err := l.renameAndDelete(t)
	if err == nil {
		err = l.home.Journal.Await(t, deletion, kafka.Never)
	}
	if err != nil {
		return "", fmt.Errorf("move %s aside: %w", l.chain.Dir, err)
	}
	l.release()
	for _, one := range l.obsolete {
		_ = one.segment.Retire() // its records are deleted, so errors do not matter
	}
	return dir, l.chain.Close()
}

// renameAndDelete takes the log offline, renames its directory and appends its deletion.
func (l *Log) renameAndDelete(t *task.Task) (dir string, _ journal.Sequence, err error) {
	l.maintenance.Acquire(t, otherMaintenance)
	defer l.maintenance.Release()
	err = l.home.Journal.Failed()
	if err == nil && l.failed == nil {
		l.goOffline(fmt.Errorf("%s was set aside: %w", l.chain.Dir, ErrClosed))
		// Sync, because the journal will not be replayed into these files. A full disk must not prevent
		// the rename, unless the journal has the only copy of some batches.
		err = fileio.Retry(t, func() error { return l.chain.Sync(t) })
		if errors.Is(err, env.ErrNoSpace) && l.chain.Active().BufferedBytes == 0 {
			err = nil
		}
	}
	if err == nil {
		dir, err = l.renameToStray(l.home.Disk)
	}
	if err == nil {
		l.chain.Deleting = true // running tasks must not use the old name
		err = l.home.Disk.SyncDir(t, "")
	}
	if err != nil {
		l.home.Journal.Fail(err)
		return "", 0, err
	}
	// Append the Delete entry only after the rename is durable. Otherwise recovery could find the
	// directory under its old name and remove it as that of a deleted log.
	return dir, l.appendDeletion(), nil
}

// renameToStray gives the log's directory on a disk a stray name. It retries if that name exists,
// because unique numbers restart when the journal and the saved States are lost.
func (l *Log) renameToStray(disk env.Disk) (dir string, err error) {
	for {
		dir = l.uniqueName(filename.StraySuffix)
		if err = disk.Rename(l.chain.Dir, dir); !errors.Is(err, env.ErrExist) {
			return dir, err
		}
	}
}
