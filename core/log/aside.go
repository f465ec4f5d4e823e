package log

import (
	"errors"
	"fmt"
	"strings"

	"odradek/core/env"
	"odradek/core/journal"
	"odradek/core/kafka"
	"odradek/core/task"
)

// SetAside closes the log and keeps its files: its directory becomes
// <topic>-<partition>.<unique>-stray, as in Kafka, which recovery ignores. Under its old name it is
// a partition's again. It returns the new name, durably. A deferred log without a directory is
// removed, and the name is empty.
func (l *Log) SetAside(t *task.Task) (dir string, err error) {
	if l.chain.status == dirAbsent {
		return "", l.Remove(t)
	}
	l.forbidSwaps(t)
	defer l.allowSwaps()
	dir, deletion, err := l.renameAndDelete(t)
	if err == nil {
		err = l.home.Journal.Await(t, deletion, kafka.Never)
	}
	if err != nil {
		return "", fmt.Errorf("move %s aside: %w", l.chain.dir, err)
	}
	for _, one := range l.doomed {
		_ = one.segment.retire() // its records are deleted
	}
	return dir, l.chain.close()
}

// renameAndDelete takes the log offline, renames its directory and appends its deletion.
func (l *Log) renameAndDelete(t *task.Task) (dir string, _ journal.Sequence, err error) {
	l.maintenance.acquire(t)
	defer l.maintenance.release()
	err = l.home.Journal.Failed()
	if err == nil && l.failed == nil {
		l.goOffline(fmt.Errorf("%s was set aside: %w", l.chain.dir, ErrClosed))
		// The journal will not restore what the files lack. A full disk must not block the rename.
		if err = l.chain.sync(t); errors.Is(err, env.ErrNoSpace) {
			err = nil
		}
	}
	if err == nil {
		dir, err = l.renameToStray(l.home.Disk)
	}
	if err == nil {
		l.chain.leaving = true // a task that still works on the log must not use its old name
		err = l.home.Disk.SyncDir(t, "")
	}
	if err != nil {
		l.home.Journal.Fail(err)
		return "", 0, err
	}
	// Only now: recovery deletes a directory that still has the name of a deleted log.
	return dir, l.appendDeletion(), nil
}

// renameToStray renames the directory with the log's name on a disk. An older stray can have the
// first name that it tries: unique numbers restart when the journal and the states are lost.
func (l *Log) renameToStray(disk env.Disk) (dir string, err error) {
	for {
		dir = l.uniqueName(straySuffix)
		if err = disk.Rename(l.chain.dir, dir); !errors.Is(err, env.ErrExist) {
			return dir, err
		}
	}
}

// isDeletedName reports whether a directory is that of a deleted partition, which has the name
// <topic>-<partition>.<id>-delete. Any other that ends so is somebody's.
func isDeletedName(name string) bool {
	name, ok := strings.CutSuffix(name, deleteSuffix)
	dot := strings.LastIndexByte(name, '.')
	if !ok || dot < 0 || dot == len(name)-1 {
		return false
	}
	_, _, ok = parseDirName(name[:dot])
	return ok
}
