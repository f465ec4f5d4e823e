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
	"odradek/core/log/internal/textfile"
	"odradek/core/task"
)

// Create durably creates the empty log of a new partition: its directory, its first segment and its
// State. An existing directory of that name, which recovery could not identify, is moved aside with
// the suffix -stray.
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
		err = l.createDirectory()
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

// createDirectory creates the log's directory, after moving aside any other of that name.
func (l *Log) createDirectory() error {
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
	// if the directory cannot be listed now, remove the known files by name
	err := fileio.RemoveFiles(disk, dir)
	if fileio.IsTransient(err) {
		err = errors.Join(segment.New(l.home.files, dir, 0).Remove(),
			fileio.RemoveIfExists(disk, dir+"/"+filename.PartitionMetadata))
	}
	if err == nil {
		err = disk.Remove(dir)
	}
	if errors.Is(err, env.ErrIO) {
		l.home.Journal.Fail(err)
	}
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
		return err // open no more files: after a journal failure, home.files no longer closes idle ones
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
	s.Created, s.Jitter = l.home.Clock.Wall(), l.randomJitter()
	// Recovery skips journal entries up to syncedSequence. Setting it here excludes the entries of an
	// earlier, deleted log with the same topic ID and partition.
	l.syncedSequence, l.durable = l.home.Journal.Appended(), l.endPoint()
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

// Open opens a log that Recover has found. It reads no files, because the recovered State has all
// that it needs. A log that could not be recovered is opened offline: see Failed.
func Open(t *task.Task, home *Home, found *RecoveredLog, config Config) (*Log, error) {
	l := newLog(home, found.Dir, found.Topic, found.Partition, config)
	known := found.state
	l.logStartOffset, l.logEndOffset = known.LogStartOffset, known.End.Offset
	l.offloadedEnd = known.OffloadedEnd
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
	for _, base := range found.replayedDeleted {
		s := segment.New(home.files, l.chain.Dir, base)
		l.obsolete = append(l.obsolete, obsoleteSegment{segment: s})
	}
	l.sweepSoon()
	l.restoreAborted(known.Aborted)
	active := l.chain.Active()
	if found.absent {
		l.chain.Status = segment.DirAbsent
	} else if home.files.UnderLimit() { // at the open file limit, it is opened on first use
		if err := active.Open(); err != nil && !errors.Is(err, env.ErrNoDescriptors) {
			return nil, fmt.Errorf("open log %s: %w", l.chain.Dir, err)
		}
	}
	active.Jitter = l.randomJitter()
	l.durable = l.endPoint()
	l.allowBypass() // safe, because the journal wrote a State with this durable point at startup
	l.writer.Expect(found.stateBytes)
	l.takeOverRebuilds(found)
	if FlushPolicy(known.Policy) != config.FlushPolicy || found.renamed {
		// The flush policy or the directory's name has changed, so commit a new State. Recovery needs it
		// to find the log's topic ID, and to know whether its appends are journaled.
		if err := home.Journal.Await(t, l.journalState(l.state()), kafka.Never); err != nil {
			return nil, fmt.Errorf("open log %s: %w", l.chain.Dir, err)
		}
	}
	return l, nil
}

// Remove deletes the log, and returns when the deletion is durable. The files are removed after
// file.delete.delay.ms, so that reads in progress can finish.
//
// As in Kafka, the directory is first renamed to <topic>-<partition>.<unique>-delete, which frees
// its name immediately.
func (l *Log) Remove(t *task.Task) error {
	l.observe(observer.LogRemoving)
	l.forbidSwaps(t)
	defer l.allowSwaps()
	l.chain.Deleting = true
	bytes := l.chain.SizeBytes()
	l.home.removingBytes += bytes
	defer func() { l.home.removingBytes -= bytes }()
	deletion, err := l.journalDeletion(t)
	if err != nil || deletion == 0 {
		l.chain.Deleting = false
		return err
	}
	// Wait without the lock: the commit may need a journal file that is recycled only after a
	// checkpoint of this log.
	if err := l.home.Journal.Await(t, deletion, kafka.Never); err != nil {
		return err
	}
	if l.chain.Status == segment.DirAbsent {
		l.release()
		return nil
	}
	l.abandonFiles()
	renamed := l.uniqueName(filename.DeleteSuffix)
	err = l.home.Disk.Rename(l.chain.Dir, renamed)
	if err == nil {
		err = l.home.Disk.SyncDir(t, "")
	}
	if err != nil {
		l.home.Journal.Fail(err)
		return fmt.Errorf("remove log %s: %w", l.chain.Dir, err)
	}
	l.release()
	l.home.removingBytes += bytes // the task takes them over
	l.home.Loop.Spawn("remove "+renamed, func(t *task.Task) {
		l.removeLater(t, renamed)
		l.home.removingBytes -= bytes
	})
	return nil
}

// RemovingBytes returns the size of the logs that Remove has deleted, but whose files still exist.
func (h *Home) RemovingBytes() int64 { return h.removingBytes }

// journalDeletion takes the log offline and appends its Delete entry. It returns sequence 0 if the
// log was already closed.
func (l *Log) journalDeletion(t *task.Task) (journal.Sequence, error) {
	l.maintenance.Acquire(t, otherMaintenance)
	defer l.maintenance.Release()
	if l.closed {
		return 0, nil
	}
	if err := l.home.Journal.Failed(); err != nil {
		return 0, err
	}
	// Make the directory and its partition.metadata durable first: recovery identifies the directory
	// of a deleted log by that file.
	err := fileio.Retry(t, func() error { return l.chain.SyncCreation(t) })
	if errors.Is(err, env.ErrIO) {
		l.home.Journal.Fail(err)
		return 0, err
	}
	l.goOffline(fmt.Errorf("%s was deleted: %w", l.chain.Dir, ErrClosed))
	return l.appendDeletion(), nil
}

// appendDeletion appends the Delete entry of an offline log, and marks the log as closed. The
// caller holds the maintenance lock.
func (l *Log) appendDeletion() journal.Sequence {
	// The incarnation keeps the entry from applying to a later log of the same partition.
	incarnation := kafka.Offset(l.incarnation)
	deletion := l.writer.Append(journal.Delete, incarnation, 0, nil, l.logEndOffset)
	l.closed = true
	l.writer.Bury(incarnation)
	return deletion
}

// release frees the journal space and the largest state of a deleted log, once no crash can restore
// its directory. Readers and the removal of its files may keep the Log itself for a while.
func (l *Log) release() {
	l.observe(observer.LogRemoved)
	l.writer.Release(l.home.mayBeInBase(l.partition))
	l.producers.Clear()
	l.snapshots = nil
	l.replayed = nil
	l.recentlyAborted = nil
	l.onChange = nil
	l.admitsSegment = nil
	l.unlistDirty()
}

// uniqueName returns an unused name for the log's directory, in the form that Kafka uses for
// deleted and stray directories.
func (l *Log) uniqueName(suffix string) string {
	return filename.ExtendedDir(l.topic, l.partition.Partition,
		fmt.Sprintf(".%032x%s", l.home.Journal.Unique(), suffix))
}

func (l *Log) removeLater(t *task.Task, dir string) {
	t.Sleep(kafka.Milliseconds(l.config.FileDeleteDelayMs))
	for _, one := range l.obsolete {
		_ = one.segment.Retire() // the files are about to be removed
	}
	_ = l.chain.Close() // errors do not matter here either
	l.discardOutput()
	if err := RemoveLeftover(t, l.home.Disk, dir); err != nil {
		l.home.Journal.Fail(err)
	}
}

// RemoveLeftover removes a directory from Recovered.Leftovers. It yields after each file.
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
