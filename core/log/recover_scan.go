package log

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"sort"
	"strconv"
	"strings"

	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/internal/fileio"
	"odradek/core/kafka"
	"odradek/core/log/internal/batchfile"
	"odradek/core/log/internal/filename"
	"odradek/core/log/internal/logstate"
	"odradek/core/log/internal/producer"
	"odradek/core/log/internal/segment"
	"odradek/core/log/internal/textfile"
)

// readDirectories matches the entries of the log directory to logs.
func (r *recovery) readDirectories() error {
	entries, err := r.disk.List("")
	if err != nil {
		return err
	}
	inspected, changed := r.inspect(entries), false
	for _, entry := range entries {
		if !entry.Dir {
			r.found.noteTailFile(entry.Name)
			continue
		}
		if _, _, future, ok := ParseMoveDir(entry.Name); ok && future {
			r.found.Futures = append(r.found.Futures, entry.Name)
		}
		if filename.IsDeletedDir(entry.Name) {
			r.found.Leftovers = append(r.found.Leftovers, entry.Name)
			if err := r.readDeleted(entry.Name); err != nil {
				return err
			}
			continue
		}
		topic, partition, ok := filename.ParseDir(entry.Name)
		if !ok {
			continue
		}
		renamed, err := r.readDirectory(entry.Name, topic, partition, inspected[entry.Name])
		if err != nil {
			return err
		}
		changed = changed || renamed
	}
	if changed {
		return r.disk.SyncDir(r.task, "")
	}
	return nil
}

// readDeleted marks a log as deleted if its directory was renamed for deletion.
func (r *recovery) readDeleted(dir string) error {
	id, err := textfile.ReadMetadata(r.task, r.disk, dir)
	if err != nil {
		if fileio.IsDiskError(err) {
			return err
		}
		return nil // without a readable partition.metadata, the directory was already partly removed
	}
	dot := strings.LastIndexByte(dir, '.')
	topic, partition, _ := filename.ParseDir(dir[:dot])
	l, _ := r.logs.Get(kafka.TopicPartition{Topic: id, Partition: partition})
	if l == nil || l.Dir != "" || l.isDeferred() {
		return nil
	}
	if l.state.Topic != "" && !strings.HasPrefix(l.state.Topic, topic) { // long names are shortened
		return nil // partition.metadata is corrupt, and names another topic
	}
	// If the partition was reassigned away from this node and back, the -delete directory belongs to
	// the earlier log, and the current log must survive. The number in the directory's name (see
	// uniqueName) is then below the current log's incarnation. A number that does not fit into 64 bits
	// means that Apache Kafka renamed the directory, and the log counts as deleted.
	unique, err := strconv.ParseUint(strings.TrimSuffix(dir[dot+1:], filename.DeleteSuffix), 16, 64)
	l.deleted = l.deleted || err != nil || unique > l.state.Incarnation
	return nil
}

// readDirectory matches a directory to its log. It renames the directory of an unfinished creation
// or deletion for removal, and reports whether it did.
func (r *recovery) readDirectory(
	dir, topic string, partition kafka.Partition, seen inspection,
) (renamed bool, err error) {
	id, corrupt, err := r.identify(dir, seen)
	switch {
	case err == nil:
	case textfile.IsMissingOrMalformed(err):
		empty, err := r.hasNoData(dir)
		if errors.Is(err, env.ErrNotExist) {
			empty, err = false, nil // a dangling symbolic link
		}
		if err != nil || empty {
			if err == nil {
				err = r.renameForRemoval(dir)
			}
			return empty, err
		}
		r.found.Strays = append(r.found.Strays, dir)
		return false, nil
	default:
		return false, err
	}
	at := kafka.TopicPartition{Topic: id, Partition: partition}
	l, _ := r.logs.Get(at)
	switch {
	case l == nil:
		l = newRecoveredLog(at)
		r.logs.Put(at, l)
	case l.Dir != "", l.deleted && r.expectsDirectory(dir):
		r.found.Strays = append(r.found.Strays, dir)
		return false, nil
	case l.deleted:
		return true, r.renameForRemoval(dir)
	}
	l.Dir, l.Topic, l.listing = dir, topic, seen.listing
	r.transactional = r.transactional || topic == transactionTopic
	if corrupt {
		return false, l.rewriteMetadata(r.task, r.disk)
	}
	return false, nil
}

// hasNoData reports whether all segments of a directory are empty.
func (r *recovery) hasNoData(dir string) (bool, error) {
	list, err := r.listFiles(dir)
	for _, e := range list {
		if strings.HasSuffix(e.Name, filename.LogSuffix) && e.Size > 0 {
			return false, err
		}
	}
	return true, err
}

// renameForRemoval gives a directory a -delete name, and adds it to Leftovers.
func (r *recovery) renameForRemoval(dir string) error {
	topic, partition, _ := filename.ParseDir(dir)
	for n := 0; ; n++ {
		renamed := filename.ExtendedDir(topic, partition,
			fmt.Sprintf(".unfinished%d%s", n, filename.DeleteSuffix))
		_, err := r.disk.List(renamed)
		if err == nil {
			continue // the name is taken by a leftover of an interrupted startup
		}
		if !errors.Is(err, env.ErrNotExist) {
			return err
		}
		r.found.Leftovers = append(r.found.Leftovers, renamed)
		return r.disk.Rename(dir, renamed)
	}
}

// removeOrphans removes the files that are not part of the log: uncommitted segments, deleted
// segments and temporary files.
func (r *recovery) removeOrphans(l *RecoveredLog, list files) error {
	hadSegment := false
	for _, e := range list {
		if l.keepsFile(e.Name) {
			continue
		}
		// retraceTransactions may already have removed a .txnindex.
		if err := fileio.RemoveIfExists(r.disk, l.Dir+"/"+e.Name); err != nil {
			return err
		}
		hadSegment = hadSegment || strings.HasSuffix(e.Name, filename.LogSuffix)
	}
	if hadSegment {
		return r.disk.SyncDir(r.task, l.Dir) // a later recovery would scan a segment that reappears
	}
	return nil
}

// keepsFile reports whether a file is part of the recovered log, or is of an unknown kind.
func (l *RecoveredLog) keepsFile(name string) bool {
	for _, suffix := range []string{filename.LogSuffix, filename.IndexSuffix,
		filename.TimeIndexSuffix} {
		if base, ok := filename.Parse(name, suffix); ok {
			return l.hasSegment(base)
		}
	}
	if base, ok := filename.Parse(name, filename.TransactionIndexSuffix); ok {
		return l.hasTransactionIndex(base)
	}
	if offset, ok := filename.Parse(name, filename.SnapshotSuffix); ok {
		// Keep the snapshots of rolls, and that of the last clean shutdown.
		return l.hasSegment(offset) || offset == l.live.End.Offset
	}
	return !isTemporary(name)
}

func isTemporary(name string) bool {
	return strings.HasSuffix(name, ".tmp") || strings.HasSuffix(name, filename.CleanedSuffix) ||
		strings.HasSuffix(name, filename.KafkaDeletedSuffix)
}

func (l *RecoveredLog) hasSegment(base kafka.Offset) bool {
	_, found := l.findSegment(base)
	return found || slices.Contains(l.replayedDeleted, base)
}

// findSegment returns the index of a segment in l.chain or, if that is nil, in l.live.
func (l *RecoveredLog) findSegment(base kafka.Offset) (int, bool) {
	if l.chain == nil {
		states := l.live.Segments
		return sort.Find(len(states), func(i int) int { return cmp.Compare(base, states[i].Base) })
	}
	segments := l.chain.Segments
	return sort.Find(len(segments), func(i int) int { return cmp.Compare(base, segments[i].Base) })
}

// scanUnsynced recovers the batches that the journal does not have. As in Kafka, the log ends at
// the first incomplete or invalid batch.
func (r *recovery) scanUnsynced(l *RecoveredLog, list files) error {
	c := l.chain
	intact, err := r.scanSegment(l, c.Active())
	if err != nil {
		return err
	}
	for _, base := range list.segments() {
		if !intact || base <= c.Active().Base {
			continue
		}
		if base < c.End() {
			continue // left by a roll that failed on a full disk
		}
		if base > c.End() {
			break // the end of the previous segment was lost
		}
		s := segment.New(r.files, l.Dir, base)
		if _, err := r.openForScan(s); err != nil {
			return err
		}
		c.Active().Seal()
		c.Segments = append(c.Segments, s)
		if intact, err = r.scanSegment(l, s); err != nil {
			return err
		}
	}
	if c.End() < l.live.LocalStartOffset() {
		// The surviving records end below the log start offset, so continue from there. Leave the old
		// segments to retention, because a crash may repeat this recovery.
		if _, err := c.Add(l.live.LocalStartOffset()); err != nil {
			return err
		}
		l.live.Epochs = nil // the lost batches may have had newer epochs
	}
	active := c.Active()
	l.live.End = logstate.Location{Base: active.Base, Position: active.Size, Offset: active.Next}
	return nil
}

// openForScan opens a segment without a State, and empties its indexes.
func (r *recovery) openForScan(s *segment.Segment) (size int64, err error) {
	if err := r.use(s); err != nil {
		return 0, err
	}
	if _, err := s.OpenIndexes(); err != nil {
		return 0, err
	}
	return s.File.Size(), nil
}

// scanSegment adds the batches after a segment's known size, and truncates the file after the last
// intact one. It reports whether nothing was truncated.
func (r *recovery) scanSegment(l *RecoveredLog, s *segment.Segment) (intact bool, err error) {
	if err := r.use(s); err != nil {
		return false, err
	}
	end := s.File.Size()
	reader := batchfile.Reader{File: s.File, End: end, Task: r.task}
	rewrittenEnd := s.Size
	for s.Size < end {
		b, err := reader.At(s.Size)
		if err == nil {
			err = b.Check()
		}
		if err != nil && !errors.Is(err, batch.ErrCorrupt) && !errors.Is(err, batch.ErrShort) {
			return false, err
		}
		if err != nil || !l.acceptsScanned(b, s.Next) {
			return false, s.File.Truncate(s.Size)
		}
		// Rewrite what was read: after a failed sync it may exist only in the page cache.
		if s.Size+int64(len(b)) > rewrittenEnd {
			read := reader.Buffered(s.Size)
			if err := s.File.WriteAt(read, kafka.Position(s.Size)); err != nil {
				return false, err
			}
			rewrittenEnd = s.Size + int64(len(read))
		}
		l.live.Apply(b, s.Next)
		s.Track(b, DefaultConfig().IndexIntervalBytes)
	}
	return true, nil
}

// scanUnknown recovers a log without a State by reading all of it. Either Kafka wrote the log, or
// its journal was removed. An invalid batch below Kafka's recovery point, or before the last
// segment, is corruption rather than a torn write.
func (r *recovery) scanUnknown(l *RecoveredLog) error {
	if err := r.restoreTail(l); err != nil {
		return err
	}
	expected := r.found.kafka.left(l.Topic, l.Partition)
	expected.unclean = !r.found.Clean
	if s := r.formerMetadata(l.Partition); s != nil {
		expected.logStartOffset, expected.recoveryPoint = s.LogStartOffset, s.End.Offset
	}
	return r.scanFiles(l, expected)
}

// scanFiles builds the State of a log from its files, which must have the expected offsets.
func (r *recovery) scanFiles(l *RecoveredLog, expected Left) error {
	l.checkpointed = expected
	start := expected.logStartOffset
	list, err := r.listFiles(l.Dir)
	if err != nil {
		return err
	}
	if err := list.checkNoKafkaSwap(l.Dir); err != nil {
		return err
	}
	c := segment.NewChain(r.files, l.Dir)
	l.chain, l.touched = &c, true
	bases, err := r.removeBelowStart(l, list.segments(), start)
	if err != nil {
		return err
	}
	scanned, err := r.scanSegments(l, bases)
	if err != nil {
		return err
	}
	if err := r.checkComplete(l, list, scanned); err != nil {
		return err
	}
	if len(bases) == 0 {
		if _, err := c.Add(0); err != nil {
			return err
		}
	}
	if known := r.stale[l.Partition]; known != nil {
		l.live.Producers.MergeOlderBatches(r.task, &known.Producers)
		known.Producers.Clear()
	}
	if err := r.readEpochs(l); err != nil {
		return err
	}
	if err := r.checkScannedMetadata(l); err != nil {
		return err
	}
	if err := r.adoptTransactionIndexes(l, list); err != nil {
		return err
	}
	l.live.Topic, l.live.FirstDirty = l.Topic, expected.firstDirty
	l.live.LogStartOffset = max(c.Segments[0].Base, min(start, c.End()))
	l.assumeOffloaded(r.task, r.disk, list)
	if l.deletedEnd > 0 {
		l.live.LogStartOffset = min(l.live.LogStartOffset, max(start, 0))
		l.offloadDeleted()
	}
	l.state.Durable.Base = c.Segments[0].Base
	c.DirDirty = true // the names of the scanned segments may not be durable
	if err := r.syncRecovered(l); err != nil {
		return err
	}
	return r.removeUnused(l, list)
}

// scanSegments reads the segments of a log without a State into its chain.
func (r *recovery) scanSegments(l *RecoveredLog, bases []kafka.Offset) ([]ListedSegment, error) {
	if len(bases) == 0 {
		return nil, nil
	}
	if err := r.producersAt(l, bases[0]); err != nil {
		return nil, err
	}
	var scanned []ListedSegment
	c := l.chain
	for i, base := range bases {
		s := segment.New(r.files, l.Dir, base)
		s.Snapshot = producer.Adopted
		size, err := r.openForScan(s)
		if err != nil {
			return nil, err
		}
		if size == 0 && len(c.Segments) > 0 && base < c.End() {
			_ = s.CloseFiles() // the files are empty, so errors do not matter
			continue           // left by a roll that failed on a full disk
		}
		if len(c.Segments) > 0 && base < c.End() {
			_ = s.CloseFiles() // the log stays offline, so errors do not matter
			return nil, fmt.Errorf("%w: %s overlaps the previous segment, so one of them is left from"+
				" another copy; %s", ErrCorrupt, s.Name, copyRemedy)
		}
		c.Segments = append(c.Segments, s)
		if err := r.recheckInherited(l, bases[0], base); err != nil {
			return nil, err
		}
		more := i+1 < len(bases)
		keyless, err := r.scanAdopted(l, s, size, more)
		if err != nil {
			return nil, err
		}
		if more {
			s.Seal()
		}
		scanned = append(scanned,
			ListedSegment{Base: int64(base), Next: int64(s.Next), Keyless: keyless})
	}
	return scanned, nil
}

// removeUnused removes the files that Kafka would have removed at its next startup: deleted
// segments, temporary files, indexes without a segment, and producer snapshots that are neither at
// the base of a segment nor at the log end offset. It follows syncRecovered.
func (r *recovery) removeUnused(l *RecoveredLog, list files) error {
	for _, e := range list {
		unused := isTemporary(e.Name)
		for _, suffix := range []string{filename.IndexSuffix, filename.TimeIndexSuffix,
			filename.TransactionIndexSuffix, filename.SnapshotSuffix} {
			if offset, ok := filename.Parse(e.Name, suffix); ok {
				unused = (suffix != filename.SnapshotSuffix || offset != l.state.End.Offset) &&
					!slices.ContainsFunc(l.state.Segments,
						func(s segment.State) bool { return s.Base == offset })
			}
		}
		if !unused {
			continue
		}
		if err := fileio.RemoveIfExists(r.disk, l.Dir+"/"+e.Name); err != nil {
			return err
		}
	}
	return nil
}

// removeBelowStart removes the segments that are entirely below the log start offset. They were
// awaiting removal when the node stopped, and may never have been synced.
func (r *recovery) removeBelowStart(
	l *RecoveredLog, bases []kafka.Offset, start kafka.Offset,
) ([]kafka.Offset, error) {
	for len(bases) > 1 && bases[1] <= start {
		s := segment.New(r.files, l.Dir, bases[0])
		s.Aborted.Exists = true
		if err := s.Remove(); err != nil {
			return nil, err
		}
		bases = bases[1:]
	}
	return bases, nil
}

// scanAdopted is scanSegment for a log without a State. At an invalid batch it truncates the
// segment, unless the rest may be below the recovery point or more segments follow: then it fails.
// keyless reports whether the segment's first record has no key.
func (r *recovery) scanAdopted(
	l *RecoveredLog, s *segment.Segment, size int64, more bool,
) (keyless bool, err error) {
	reader := batchfile.Reader{File: s.File, End: size, Task: r.task}
	for s.Size < size {
		b, err := reader.At(s.Size)
		if err == nil {
			err = b.Check()
		}
		gapless := l.Partition.Topic == kafka.MetadataTopicID()
		if err == nil && (b.BaseOffset() < s.Next || gapless && b.BaseOffset() > s.Next) {
			err = fmt.Errorf("%w: offset %d after %d", batch.ErrCorrupt, b.BaseOffset(), s.Next-1)
		}
		if err != nil {
			if old := reader.LegacyMessage(s.Size); old != nil {
				return false, fmt.Errorf("%s at %d: %w", s.Name, s.Size, old)
			}
			if fileio.IsDiskError(err) || more || s.Next < l.checkpointed.recoveryPoint {
				return false, batchfile.WrapError(s.Name, s.Size, err)
			}
			if err := r.checkTorn(l, s); err != nil {
				return false, err
			}
			return keyless, s.File.Truncate(s.Size)
		}
		if s.Size == 0 {
			keyless = b.BeginsKeyless()
		}
		l.live.Apply(b, s.Next)
		s.Track(b, DefaultConfig().IndexIntervalBytes)
	}
	return keyless, nil
}
