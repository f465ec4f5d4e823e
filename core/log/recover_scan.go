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
		if isDeletedName(entry.Name) {
			r.found.Leftovers = append(r.found.Leftovers, entry.Name)
			if err := r.readDeleted(entry.Name); err != nil {
				return err
			}
			continue
		}
		topic, partition, ok := parseDirName(entry.Name)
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
	id, err := readMetadata(r.task, r.disk, dir)
	if err != nil {
		if isDisk(err) {
			return err
		}
		return nil // it was partly removed already
	}
	dot := strings.LastIndexByte(dir, '.')
	_, partition, _ := parseDirName(dir[:dot])
	l, _ := r.logs.Get(kafka.TopicPartition{Topic: id, Partition: partition})
	if l == nil || l.Dir != "" || l.isDeferred() {
		return nil
	}
	// A partition may have moved away and come back. Then the number that uniqueName has put into the
	// name is from before the log was made. Kafka's are too long for one.
	unique, err := strconv.ParseUint(strings.TrimSuffix(dir[dot+1:], deleteSuffix), 16, 64)
	l.deleted = l.deleted || err != nil || unique > l.state.incarnation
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
	case isLost(err):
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
		l = &RecoveredLog{Partition: at, state: new(state), live: new(state)}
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
		if strings.HasSuffix(e.Name, logSuffix) && e.Size > 0 {
			return false, err
		}
	}
	return true, err
}

// doom renames a directory so that it is removed.
func (r *recovery) doom(dir string) error {
	topic, partition, _ := parseDirName(dir)
	for n := 0; ; n++ {
		doomed := extendedDirName(topic, partition, fmt.Sprintf(".unfinished%d%s", n, deleteSuffix))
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
		if err := removeIfThere(r.disk, l.Dir+"/"+e.Name); err != nil {
			return err
		}
	}
	return nil
}

// owns reports whether a file belongs to the log as it is now, or is none of
// our business.
func (l *RecoveredLog) owns(name string) bool {
	for _, suffix := range []string{logSuffix, indexSuffix, timeIndexSuffix} {
		if base, ok := parseName(name, suffix); ok {
			return l.hasSegment(base)
		}
	}
	if base, ok := parseName(name, transactionIndexSuffix); ok {
		return l.hasTransactionIndex(base)
	}
	if offset, ok := parseName(name, snapshotSuffix); ok {
		// One of a segment's start, or of a clean shutdown just now.
		return l.hasSegment(offset) || offset == l.live.end.offset
	}
	return !strings.HasSuffix(name, ".tmp") && !strings.HasSuffix(name, cleanedSuffix) &&
		!strings.HasSuffix(name, kafkaDeletedSuffix)
}

func (l *RecoveredLog) hasSegment(base kafka.Offset) bool {
	if slices.Contains(l.passed, base) {
		return true
	}
	if l.chain == nil {
		return slices.ContainsFunc(l.live.segments,
			func(s segmentState) bool { return s.base == base })
	}
	return slices.ContainsFunc(l.chain.segments,
		func(s *segment) bool { return s.base == base })
}

// scanBeyond takes into a log what its files have behind what is durable: it is
// all there is of a log whose appends are not journaled. The first batch that
// is not whole ends it, as in Kafka.
func (r *recovery) scanBeyond(l *RecoveredLog, list files) error {
	c := l.chain
	whole, err := r.scanSegment(l, c.active())
	if err != nil {
		return err
	}
	for _, base := range list.segments() {
		if !whole || base <= c.active().base {
			continue
		}
		if base < c.end() {
			continue // left over from a roll that found the disk full
		}
		if base > c.end() {
			break // the end of the segment before was lost
		}
		s := newSegment(r.files, l.Dir, base)
		if _, err := r.openForScan(s); err != nil {
			return err
		}
		c.active().seal()
		c.segments = append(c.segments, s)
		if whole, err = r.scanSegment(l, s); err != nil {
			return err
		}
	}
	if c.end() < l.live.logStartOffset {
		// What survived ends before what may be read begins: go on from there.
		// The old segments stay, wholly below the start, for retention to
		// remove: this recovery may itself be cut short, and come again.
		if _, err := c.add(l.live.logStartOffset); err != nil {
			return err
		}
		l.live.epochs = nil // the lost batches may have had newer epochs
	}
	active := c.active()
	l.live.end = place{active.base, active.size, active.next}
	return nil
}

// openForScan opens a segment of which nothing is known, with empty indexes.
func (r *recovery) openForScan(s *segment) (size int64, err error) {
	if err := r.use(s); err != nil {
		return 0, err
	}
	if _, err := openIndexes(s); err != nil {
		return 0, err
	}
	return s.file.Size(), nil
}

// scanSegment takes in the batches of a segment behind its size, and cuts off
// what follows the last whole one. It reports whether nothing was cut.
func (r *recovery) scanSegment(l *RecoveredLog, s *segment) (whole bool, err error) {
	if err := r.use(s); err != nil {
		return false, err
	}
	end := s.file.Size()
	reader := batchReader{file: s.file, end: end, task: r.task}
	for s.size < end {
		b, err := reader.at(s.size)
		if err == nil {
			err = b.Check()
		}
		if err != nil && !errors.Is(err, batch.ErrCorrupt) && !errors.Is(err, batch.ErrShort) {
			return false, err
		}
		if err != nil || b.BaseOffset() < s.next {
			return false, s.file.Truncate(s.size)
		}
		l.live.note(b, s.next)
		s.note(b, DefaultConfig().IndexIntervalBytes)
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
		l.kafkaLeft.logStartOffset, l.kafkaLeft.recoveryPoint = s.logStartOffset, s.end.offset
	}
	start := l.kafkaLeft.logStartOffset
	list, err := r.listFiles(l.Dir)
	if err != nil {
		return err
	}
	if err := list.mustBeWhole(l.Dir); err != nil {
		return err
	}
	c := newChain(r.files, l.Dir)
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
		if _, err := c.add(0); err != nil {
			return err
		}
	}
	if known := r.before[l.Partition]; known != nil {
		l.live.producers.recall(&known.producers)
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
	l.live.topic, l.live.firstDirty = l.Topic, l.kafkaLeft.firstDirty
	l.live.logStartOffset = max(c.segments[0].base, min(start, c.end()))
	l.state.durable.base = c.segments[0].base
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
		s := newSegment(r.files, l.Dir, base)
		size, err := r.openForScan(s)
		if err != nil {
			return nil, err
		}
		if size == 0 && len(c.segments) > 0 && base < c.end() {
			_ = s.closeFiles() // they are empty
			continue           // left over from a roll that found the disk full
		}
		c.segments = append(c.segments, s)
		more := i+1 < len(bases)
		keyless, err := r.scanSegmentKeeping(l, s, size, more)
		if err != nil {
			return nil, err
		}
		if more {
			s.seal()
		}
		scanned = append(scanned,
			logholes.Segment{Base: int64(base), Next: int64(s.next), Keyless: keyless})
	}
	return scanned, nil
}

// removeDeleted removes segments that Kafka has deleted and not yet removed when it
// stopped, which it does file.delete.delay.ms later or at its next start.
func (r *recovery) removeDeleted(l *RecoveredLog, list files) error {
	for _, e := range list {
		if strings.HasSuffix(e.Name, kafkaDeletedSuffix) {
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
		s := newSegment(r.files, l.Dir, bases[0])
		s.aborted.exists = true
		if err := s.remove(); err != nil {
			return nil, err
		}
		bases = bases[1:]
	}
	return bases, nil
}

// scanSegmentKeeping is scanSegment for a log of which some is known to have
// been durable: it cuts nothing of that off. keyless describes the first batch.
func (r *recovery) scanSegmentKeeping(
	l *RecoveredLog, s *segment, size int64, more bool,
) (keyless bool, err error) {
	reader := batchReader{file: s.file, end: size, task: r.task}
	for s.size < size {
		b, err := reader.at(s.size)
		if err == nil {
			err = b.Check()
		}
		gapless := l.Partition.Topic == kafka.MetadataTopicID()
		if err == nil && (b.BaseOffset() < s.next || gapless && b.BaseOffset() > s.next) {
			err = fmt.Errorf("%w: offset %d after %d", batch.ErrCorrupt, b.BaseOffset(), s.next-1)
		}
		if err != nil {
			if old := reader.oldMessage(s.size); old != nil {
				return false, fmt.Errorf("%s at %d: %w", s.name, s.size, old)
			}
			if isDisk(err) || more || s.next < l.kafkaLeft.recoveryPoint {
				return false, scanError(s.name, s.size, err)
			}
			return keyless, s.file.Truncate(s.size)
		}
		if s.size == 0 {
			records := b.Records(batch.Limits{Codecs: new(batch.Codecs), Passing: true})
			keyless = records.Next() && records.Record().Key == nil
		}
		l.live.note(b, s.next)
		s.note(b, DefaultConfig().IndexIntervalBytes)
	}
	return keyless, nil
}
