package log

import (
	"odradek/core/env"
	"odradek/core/internal/fileio"
	"odradek/core/kafka"
	"odradek/core/log/internal/producer"
	"odradek/core/task"
)

// A disk that is out of inodes can still create a few files from a reserve. The reserve is meant
// for startup, deletions and commits, so logs do not use it for new records or for files that can
// be written later.

// checkInodes returns env.ErrNoInodes if the log must not create files for new records.
func (l *Log) checkInodes() error {
	switch l.topic {
	case kafka.MetadataTopic, kafka.ConsumerOffsetsTopic, kafka.TransactionStateTopic,
		kafka.ShareGroupStateTopic:
		return nil
	}
	if l.home.Disk.OutOfInodes() {
		return env.ErrNoInodes
	}
	return nil
}

// replaceDerived is fileio.Replace for a file that can be rebuilt from the log or the journal.
func (l *Log) replaceDerived(t *task.Task, name string, bytes []byte) error {
	if l.home.Disk.OutOfInodes() {
		return env.ErrNoInodes
	}
	return fileio.Replace(t, l.home.files, name, bytes)
}

// writeSnapshot is replaceDerived for a producer snapshot.
func (l *Log) writeSnapshot(
	t *task.Task, name string, producers *producer.Table,
) (producer.SnapshotSum, error) {
	if l.home.Disk.OutOfInodes() {
		return producer.Unrecorded, env.ErrNoInodes
	}
	return producers.WriteSnapshot(t, l.home.files, name)
}
