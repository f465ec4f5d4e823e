package log

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log/internal/batchfile"
	"odradek/core/log/internal/fileio"
	"odradek/core/log/internal/filename"
	"odradek/core/log/internal/logstate"
	"odradek/core/log/internal/segment"
	"odradek/core/log/internal/textfile"
	"odradek/internal/base/logholes"
)

// readDirectories finds out which directory is whose.
func (r *recovery) readDirectories() error {
	entries, err := r.disk.List("")
	if err != nil {
		return err
	}
	inspected, changed := r.inspect(entries), false
	for _, entry := range entries {
		if !entry.Dir {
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

// readDeleted takes note that a log's directory was renamed for deletion.
func (r *recovery) readDeleted(dir string) error {
	id, err := textfile.ReadMetadata(r.task, r.disk, dir)
	if err != nil {
		if fileio.IsDiskError(err) {
			return err
		}
		return nil // it was partly removed already
	}
	dot := strings.LastIndexByte(dir, '.')
	_, partition, _ := filename.ParseDir(dir[:dot])
	l, _ := r.logs.Get(kafka.TopicPartition{Topic: id, Partition: partition})
	if l == nil || l.Dir != "" || l.isDeferred() {
		return nil
	}
	// A partition may have moved away and come back. Then the number that uniqueName has put into the
	// name is from before the log was made. Kafka's are too long for one.
	unique, err := strconv.ParseUint(strings.TrimSuffix(dir[dot+1:], filename.DeleteSuffix), 16, 64)
	l.deleted = l.deleted || err != nil || unique > l.state.Incarnation
	return nil
}

// readDirectory finds the log of a directory; it renames those that a creation
// or a deletion left unfinished, and reports whether it did.
func (r *recovery) readDirectory(
	dir, topic string, partition kafka.Partition, seen inspection,
) (renamed bool, err error) {
	id, corrupt, err := r.identify(dir, seen)
	switch {
	case err == nil:
	case textfile.IsMissingOrMalformed(err):
		empty, err := r.hasNoData(dir)
		if errors.Is(err, env.ErrNotExist) {
			empty, err = false, nil // a link, and what it leads to is not there
		}
		if err != nil || empty {
			if err == nil {
				err = r.doom(dir)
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
		l = &RecoveredLog{Partition: at, state: new(logstate.State), live: new(logstate.State)}
		r.logs.Put(at, l)
	case l.Dir != "":
		r.found.Strays = append(r.found.Strays, dir)
		return false, nil
	case l.deleted:
		return true, r.doom(dir)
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

// doom renames a directory so that it is removed.
func (r *recovery) doom(dir string) error {
	topic, partition, _ := filename.ParseDir(dir)
	for n := 0; ; n++ {
		doomed := filename.ExtendedDir(topic, partition,
			fmt.Sprintf(".unfinished%d%s", n, filename.DeleteSuffix))
		_, err := r.disk.List(doomed)
		if err == nil {
			continue // an earlier start got no further
		}
		if !errors.Is(err, env.ErrNotExist) {
			return err
		}
		r.found.Leftovers = append(r.found.Leftovers, doomed)
		return r.disk.Rename(dir, doomed)
	}
}

// removeOthers removes files that are no part of the log: segments that were
// begun and never committed, ones that were on their way out, half-written
// replacements.
func (r *recovery) removeOthers(l *RecoveredLog, list files) error {
	for _, e := range list {
		if l.owns(e.Name) {
			continue
		}
		// A .txnindex may have gone already: see retraceTransactions.
		if err := fileio.RemoveIfExists(r.disk, l.Dir+"/"+e.Name); err != nil {
			return err
		}
	}
	return nil
}

// owns reports whether a file belongs to the log as it is now, or is none of
// our business.
func (l *RecoveredLog) owns(name string) bool {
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
		// One of a segment's start, or of a clean shutdown just now.
		return l.hasSegment(offset) || offset == l.live.End.Offset
	}
	return !strings.HasSuffix(name, ".tmp") && !strings.HasSuffix(name, filename.CleanedSuffix) &&
		!strings.HasSuffix(name, filename.KafkaDeletedSuffix)
}

func (l *RecoveredLog) hasSegment(base kafka.Offset) bool {
	if slices.Contains(l.passed, base) {
		return true
	}
	if l.chain == nil {
		return slices.ContainsFunc(l.live.Segments,
			func(s segment.State) bool { return s.Base == base })
	}
	return slices.ContainsFunc(l.chain.Segments,
		func(s *segment.Segment) bool { return s.Base == base })
}

// scanBeyond takes into a log what its files have behind what is durable: it is
// all there is of a log whose appends are not journaled. The first batch that
// is not whole ends it, as in Kafka.
func (r *recovery) scanBeyond(l *RecoveredLog, list files) error {
	c := l.chain
	whole, err := r.scanSegment(l, c.Active())
	if err != nil {
		return err
	}
	for _, base := range list.segments() {
		if !whole || base <= c.Active().Base {
			continue
		}
		if base < c.End() {
			continue // left over from a roll that found the disk full
		}
		if base > c.End() {
			break // the end of the segment before was lost
		}
		s := segment.New(r.files, l.Dir, base)
		if _, err := r.openForScan(s); err != nil {
			return err
		}
		c.Active().Seal()
		c.Segments = append(c.Segments, s)
		if whole, err = r.scanSegment(l, s); err != nil {
			return err
		}
	}
	if c.End() < l.live.LogStartOffset {
		// What survived ends before what may be read begins: go on from there.
		// The old segments stay, wholly below the start, for retention to
		// remove: this recovery may itself be cut short, and come again.
		if _, err := c.Add(l.live.LogStartOffset); err != nil {
			return err
		}
		l.live.Epochs = nil // the lost batches may have had newer epochs
	}
	active := c.Active()
	l.live.End = logstate.Location{Base: active.Base, Position: active.Size, Offset: active.Next}
	return nil
}

// openForScan opens a segment of which nothing is known, with empty indexes.
func (r *recovery) openForScan(s *segment.Segment) (size int64, err error) {
	if err := r.use(s); err != nil {
		return 0, err
	}
	if _, err := s.OpenIndexes(); err != nil {
		return 0, err
	}
	return s.File.Size(), nil
}

// scanSegment takes in the batches of a segment behind its size, and cuts off
// what follows the last whole one. It reports whether nothing was cut.
func (r *recovery) scanSegment(l *RecoveredLog, s *segment.Segment) (whole bool, err error) {
	if err := r.use(s); err != nil {
		return false, err
	}
	end := s.File.Size()
	reader := batchfile.Reader{File: s.File, End: end, Task: r.task}
	for s.Size < end {
		b, err := reader.At(s.Size)
		if err == nil {
			err = b.Check()
		}
		if err != nil && !errors.Is(err, batch.ErrCorrupt) && !errors.Is(err, batch.ErrShort) {
			return false, err
		}
		if err != nil || b.BaseOffset() < s.Next {
			return false, s.File.Truncate(s.Size)
		}
		l.live.Apply(b, s.Next)
		s.Track(b, DefaultConfig().IndexIntervalBytes)
	}
	return true, nil
}

// scanUnknown recovers a log that no journal knows: one that Kafka has written,
// or one whose journal was removed. All of it is read. Damage below Kafka's
// recovery point, or in front of a later segment, is no torn tail.
func (r *recovery) scanUnknown(l *RecoveredLog) error {
	l.kafkaLeft = r.found.kafka.left(l.Topic, l.Partition)
	l.kafkaLeft.unsure = !r.found.Clean
	if s := r.formerMetadata(l.Partition); s != nil {
		l.kafkaLeft.logStartOffset, l.kafkaLeft.recoveryPoint = s.LogStartOffset, s.End.Offset
	}
	start := l.kafkaLeft.logStartOffset
	list, err := r.listFiles(l.Dir)
	if err != nil {
		return err
	}
	if err := list.mustBeWhole(l.Dir); err != nil {
		return err
	}
	c := segment.NewChain(r.files, l.Dir)
	l.chain, l.touched = &c, true
	bases, err := r.dropDeleted(l, list.segments(), start)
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
	if known := r.before[l.Partition]; known != nil {
		l.live.Producers.MergeOlderBatches(&known.Producers)
	}
	if err := r.readEpochs(l); err != nil {
		return err
	}
	if err := r.checkScannedMetadata(l); err != nil {
		return err
	}
	if err := r.takeTransactionIndexes(l, list); err != nil {
		return err
	}
	l.live.Topic, l.live.FirstDirty = l.Topic, l.kafkaLeft.firstDirty
	l.live.LogStartOffset = max(c.Segments[0].Base, min(start, c.End()))
	l.state.Durable.Base = c.Segments[0].Base
	if err := r.settle(l); err != nil {
		return err
	}
	return r.removeDeleted(l, list)
}

// scanSegments reads the segments of a log without a State into its chain.
func (r *recovery) scanSegments(l *RecoveredLog, bases []kafka.Offset) ([]logholes.Segment, error) {
	if len(bases) == 0 {
		return nil, nil
	}
	if err := r.producersAt(l, bases[0]); err != nil {
		return nil, err
	}
	var scanned []logholes.Segment
	c := l.chain
	for i, base := range bases {
		s := segment.New(r.files, l.Dir, base)
		size, err := r.openForScan(s)
		if err != nil {
			return nil, err
		}
		if size == 0 && len(c.Segments) > 0 && base < c.End() {
			_ = s.CloseFiles() // they are empty
			continue           // left over from a roll that found the disk full
		}
		c.Segments = append(c.Segments, s)
		more := i+1 < len(bases)
		keyless, err := r.scanSegmentKeeping(l, s, size, more)
		if err != nil {
			return nil, err
		}
		if more {
			s.Seal()
		}
		scanned = append(scanned,
			logholes.Segment{Base: int64(base), Next: int64(s.Next), Keyless: keyless})
	}
	return scanned, nil
}

// removeDeleted removes segments that Kafka has deleted and not yet removed when it
// stopped, which it does file.delete.delay.ms later or at its next start.
func (r *recovery) removeDeleted(l *RecoveredLog, list files) error {
	for _, e := range list {
		if strings.HasSuffix(e.Name, filename.KafkaDeletedSuffix) {
			if err := r.disk.Remove(l.Dir + "/" + e.Name); err != nil {
				return err
			}
		}
	}
	return nil
}

// dropDeleted removes the segments that are wholly below where the log starts. They
// were on their way out when the node stopped, and nobody made them durable.
func (r *recovery) dropDeleted(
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

// scanSegmentKeeping is scanSegment for a log of which some is known to have
// been durable: it cuts nothing of that off. keyless describes the first batch.
func (r *recovery) scanSegmentKeeping(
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
			if fileio.IsDiskError(err) || more || s.Next < l.kafkaLeft.recoveryPoint {
				return false, batchfile.WrapError(s.Name, s.Size, err)
			}
			return keyless, s.File.Truncate(s.Size)
		}
		if s.Size == 0 {
			records := b.Records(batch.Limits{Codecs: new(batch.Codecs), Passing: true})
			keyless = records.Next() && records.Record().Key == nil
		}
		l.live.Apply(b, s.Next)
		s.Track(b, DefaultConfig().IndexIntervalBytes)
	}
	return keyless, nil
}
