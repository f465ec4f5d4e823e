package log

import (
	"errors"
	"fmt"

	"odradek/core/env"
	"odradek/core/journal"
	"odradek/core/kafka"
	"odradek/core/log/internal/fileio"
	"odradek/core/log/internal/filename"
	"odradek/core/log/internal/segment"
	"odradek/core/log/internal/textfile"
	"odradek/core/task"
)

// Create makes the log of a new partition, empty and durable: its directory,
// its first segment, and its State. A directory that has the name and is nobody's, since
// what it says of itself cannot be read, is set aside under another name.
func Create(
	t *task.Task, home *Home, topic string, partition kafka.TopicPartition, config Config,
) (*Log, error) {
	if err := home.Journal.Failed(); err != nil {
		return nil, err
	}
	dir := DirName(topic, partition.Partition)
	l := newLog(home, dir, topic, partition, config)
	l.incarnation = home.Journal.Unique()
	err := l.checkInodes()
	if err == nil {
		err = l.makeDirectory()
	}
	if err != nil {
		return nil, fmt.Errorf("create log %s: %w", dir, err)
	}
	err = l.create(t)
	if err == nil {
		return l, nil
	}
	err = fmt.Errorf("create log %s: %w", dir, err)
	_ = l.chain.Close() // the files are empty
	if !errors.Is(err, env.ErrNoSpace) {
		home.Journal.Fail(err)
		return nil, err
	}
	l.discardDirectory()
	return nil, err
}

// makeDirectory creates the log's directory, after moving aside any other of that name.
func (l *Log) makeDirectory() error {
	disk, dir := l.home.Disk, l.chain.Dir
	err := disk.MakeDir(dir)
	if errors.Is(err, env.ErrExist) {
		if _, err = l.renameToStray(disk); err == nil {
			err = disk.MakeDir(dir)
		}
	}
	return err
}

// discardDirectory removes an incomplete directory.
func (l *Log) discardDirectory() {
	// Best effort: what remains has no data, and recovery handles it.
	disk, dir := l.home.Disk, l.chain.Dir
	if err := fileio.RemoveFiles(disk, dir); errors.Is(err, env.ErrHung) { // it cannot list them
		_ = segment.New(l.home.files, dir, 0).Remove()
		_ = disk.Remove(dir + "/" + filename.PartitionMetadata)
	}
	_ = disk.Remove(dir)
}

func (l *Log) create(t *task.Task) error {
	if err := l.createFiles(t); err != nil {
		return err
	}
	return l.journalCreation(t)
}

func (l *Log) createFiles(t *task.Task) error {
	l.home.files.BeginSync(t)
	defer l.home.files.EndSync()
	if err := l.home.Journal.Failed(); err != nil {
		return err // nothing closes idle files any more
	}
	disk, dir := l.home.Disk, l.chain.Dir
	err := fileio.Replace(t, disk, dir+"/"+filename.PartitionMetadata,
		textfile.EncodeMetadata(l.partition.Topic))
	if err != nil {
		return err
	}
	if _, err := l.chain.Add(0); err != nil {
		return err
	}
	if err := l.chain.Sync(t); err != nil {
		return err
	}
	return disk.SyncDir(t, "")
}

// journalCreation commits the first State of a log.
func (l *Log) journalCreation(t *task.Task) error {
	s := l.chain.Active()
	s.Created, s.Jitter = l.home.Clock.Wall(), l.drawJitter()
	// A log of the same name and id that was deleted before has nothing to do
	// with this one.
	l.syncedSequence, l.durable = l.home.Journal.Appended(), l.pointNow()
	return l.home.Journal.Await(t, l.journalState(l.state()), kafka.Never)
}

func newLog(
	home *Home, dir, topic string, partition kafka.TopicPartition, config Config,
) *Log {
	l := &Log{
		home: home, topic: topic, partition: partition, config: config,
		chain: segment.NewChain(home.files, dir),
	}
	l.compaction.firstDirty, l.bypass.base = kafka.NoOffset, kafka.NoOffset
	l.writer = home.Journal.NewWriter(partition, l)
	return l
}

// Open opens a log that Recover has found. It reads nothing: what must be known
// is in the journal. A log that could not be recovered is opened offline: see
// Failed.
func Open(t *task.Task, home *Home, found *RecoveredLog, config Config) (*Log, error) {
	l := newLog(home, found.Dir, found.Topic, found.Partition, config)
	known := found.state
	l.logStartOffset, l.logEndOffset = known.LogStartOffset, known.End.Offset
	l.flushedEndOffset, l.flushedStartOffset = l.logEndOffset, l.logStartOffset
	if l.snapshotAt = kafka.NoOffset; found.hasSnapshot || l.logEndOffset == 0 {
		l.snapshotAt = l.logEndOffset
	}
	if found.Err != nil {
		left := found.left()
		l.failed, l.foundOffline = found.Err, &left
		return l, nil
	}
	l.incarnation = known.Incarnation
	l.epochs.Entries, l.producers = known.Epochs, known.Producers
	l.hasEpochs = found.hasEpochs
	l.compaction.firstDirty, l.compaction.swaps = known.FirstDirty, known.Swaps
	l.compaction.expiredEnd = l.logEndOffset
	if known.FirstDirty <= l.logEndOffset {
		l.compaction.compactedEnd = known.FirstDirty
	}
	for i := range known.Segments {
		s := segment.New(home.files, l.chain.Dir, known.Segments[i].Base)
		s.Restore(known.Segments[i])
		l.chain.Segments = append(l.chain.Segments, s)
	}
	for _, base := range found.passed {
		l.doomed = append(l.doomed, doomedSegment{segment: segment.New(home.files, l.chain.Dir, base)})
	}
	l.sweepSoon()
	l.restoreAborted(known.Aborted)
	active := l.chain.Active()
	if found.absent {
		l.chain.Status = segment.DirAbsent
	} else if home.files.UnderLimit() { // otherwise its first use opens it
		if err := active.Open(); err != nil && !errors.Is(err, env.ErrNoDescriptors) {
			return nil, fmt.Errorf("open log %s: %w", l.chain.Dir, err)
		}
	}
	active.Jitter = l.drawJitter()
	l.durable = l.pointNow()
	l.allowBypass() // the run's base has the State
	l.writer.Expect(found.stateBytes)
	l.takeOverRebuilds(found)
	if FlushPolicy(known.Policy) != config.FlushPolicy || found.renamed {
		// Recovery must know the log's ID, and whether the journal has its entries.
		if err := home.Journal.Await(t, l.journalState(l.state()), kafka.Never); err != nil {
			return nil, fmt.Errorf("open log %s: %w", l.chain.Dir, err)
		}
	}
	return l, nil
}

// Remove deletes the log. When it returns, the deletion is durable; the files
// go after file.delete.delay.ms, for those who still read them.
//
// The directory is renamed to <topic>-<partition>.<unique>-delete first, as in
// Kafka, so that the name is free at once.
func (l *Log) Remove(t *task.Task) error {
	l.forbidSwaps(t)
	defer l.allowSwaps()
	l.chain.Deleting = true
	deletion, err := l.journalDeletion(t)
	if err != nil || deletion == 0 {
		l.chain.Deleting = false
		return err
	}
	// The lock is free: the commit may have to wait for a file that is given up
	// only after a checkpoint of this log.
	if err := l.home.Journal.Await(t, deletion, kafka.Never); err != nil {
		return err
	}
	if l.chain.Status == segment.DirAbsent {
		return nil
	}
	l.abandonFiles()
	doomed := l.uniqueName(filename.DeleteSuffix)
	err = l.home.Disk.Rename(l.chain.Dir, doomed)
	if err == nil {
		err = l.home.Disk.SyncDir(t, "")
	}
	if err != nil {
		l.home.Journal.Fail(err)
		return fmt.Errorf("remove log %s: %w", l.chain.Dir, err)
	}
	l.home.Loop.Spawn("remove "+doomed, func(t *task.Task) { l.removeLater(t, doomed) })
	return nil
}

// journalDeletion takes the log offline and appends its deletion. The sequence is
// 0 for a log that was closed before.
func (l *Log) journalDeletion(t *task.Task) (journal.Sequence, error) {
	l.maintenance.Acquire(t)
	defer l.maintenance.Release()
	if l.closed {
		return 0, nil
	}
	if err := l.home.Journal.Failed(); err != nil {
		return 0, err
	}
	// Recovery identifies the directory of a deleted log by its partition.metadata.
	if err := fileio.Retry(t, func() error { return l.chain.SyncCreation(t) }); errors.Is(err,
		env.ErrIO) {
		l.home.Journal.Fail(err)
		return 0, err
	}
	l.goOffline(fmt.Errorf("%s was deleted: %w", l.chain.Dir, ErrClosed))
	return l.appendDeletion(), nil
}

// appendDeletion closes a log that is offline. The maintenance lock is held.
func (l *Log) appendDeletion() journal.Sequence {
	// The incarnation keeps the entry from meaning a later log of the same name.
	incarnation := kafka.Offset(l.incarnation)
	deletion := l.writer.Append(journal.Delete, incarnation, 0, nil, l.logEndOffset)
	l.closed = true
	l.writer.Bury(incarnation)
	return deletion
}

// uniqueName is a name that the log's directory never had, for one that is no longer a
// partition's: Kafka's for directories of deleted logs, and for those that it cannot place.
func (l *Log) uniqueName(end string) string {
	return filename.ExtendedDir(l.topic, l.partition.Partition,
		fmt.Sprintf(".%032x%s", l.home.Journal.Unique(), end))
}

func (l *Log) removeLater(t *task.Task, dir string) {
	t.Sleep(kafka.Milliseconds(l.config.FileDeleteDelayMs))
	for _, one := range l.doomed {
		_ = one.segment.Retire() // the files are about to go
	}
	_ = l.chain.Close() // the same
	l.dropMade()
	if err := RemoveLeftover(t, l.home.Disk, dir); err != nil {
		l.home.Journal.Fail(err)
	}
}

// RemoveLeftover removes a directory that Recover has listed among the
// leftovers, file by file, with other work in between.
func RemoveLeftover(t *task.Task, disk env.Disk, dir string) error {
	entries, err := fileio.List(t, disk, dir)
	if err != nil {
		return fmt.Errorf("remove %s: %w", dir, err)
	}
	for _, entry := range entries {
		if err := disk.Remove(dir + "/" + entry.Name); err != nil {
			return fmt.Errorf("remove %s: %w", dir, err)
		}
		t.Yield()
	}
	if err := disk.Remove(dir); err != nil {
		return fmt.Errorf("remove %s: %w", dir, err)
	}
	return nil
}
