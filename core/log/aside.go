package log

import (
	"fmt"
	"strings"

	"odradek/core/kafka"
	"odradek/core/task"
)

// SetAside gives a log up that nobody knows, and keeps its files: its directory becomes
// <topic>-<partition>.<unique>-stray, as in Kafka, which no start looks into. Under its old
// name it is a partition's again. It returns the new name, durably. A deferred log without a
// directory is removed, and the name is empty.
func (l *Log) SetAside(t *task.Task) (dir string, err error) {
	if l.chain.status == dirAbsent {
		return "", l.Remove(t)
	}
	l.forbidSwaps(t)
	defer l.allowSwaps()
	dir = l.uniqueName(straySuffix)
	err = l.home.Disk.Rename(l.chain.dir, dir)
	if err == nil {
		err = l.home.Disk.SyncDir(t, "")
	}
	if err != nil {
		return "", fmt.Errorf("move %s aside: %w", l.chain.dir, err)
	}
	// Only now: a directory that still has its name when its log was deleted goes at the
	// next start. A crash before it leaves a log without a directory that nobody misses.
	deletion, err := l.journalDeletion(t)
	if err != nil {
		return "", err
	}
	if err := l.home.Journal.Await(t, deletion, kafka.Never); err != nil {
		return "", err
	}
	return dir, l.chain.close()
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
