package log

import (
	"errors"
	"fmt"
	"math"

	"odradek/core/assert"
	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log/internal/index"
	"odradek/core/log/internal/segment"
	"odradek/core/task"
)

const (
	// groupSegmentsMax limits the segments that are replaced by their compacted copy in one step (a
	// swap), because all their files are removed in one loop turn.
	groupSegmentsMax = 32
	// cleanWriteBytes is the size of a write, which usually covers many batches.
	cleanWriteBytes = 64 << 10
	// positionMax is the highest position in an offset index, which Kafka reads as an int32.
	positionMax = math.MaxInt32
)

// rewrite compacts every segment that starts below p.end. It takes one group of segments at a time,
// and replaces the group with its compacted copy before it starts the next.
func (p *pass) rewrite() error {
	for next := kafka.Offset(0); ; {
		group, end := p.group(next)
		if len(group) == 0 {
			return nil
		}
		changed, err := p.cleanGroup(group)
		if err != nil {
			return err
		}
		firstDirty := p.log.compaction.firstDirty
		if end >= p.end {
			firstDirty = p.end
		}
		if changed {
			err = p.log.swap(p.task, p, group, firstDirty)
		} else {
			p.log.compaction.firstDirty = firstDirty
			p.log.discardOutput()
		}
		if err != nil {
			return err
		}
		next = end
	}
}

// group returns the next consecutive segments that fit into one, and their end offset. Source:
// Kafka, Cleaner.groupSegmentsBySize.
func (p *pass) group(from kafka.Offset) (group []*segment.Segment, end kafka.Offset) {
	chain, config := p.log.chain.Segments, &p.log.config
	size, offsetEntries, timeEntries := int64(0), int64(0), int64(0)
	for i, s := range chain[:len(chain)-1] {
		if s.Base < from {
			continue
		}
		size += s.Size
		offsetEntries += int64(s.Offsets.Count())
		timeEntries += int64(s.Times.Count())
		next := chain[i+1].Base
		fits := size <= config.SegmentBytes && len(group) < p.log.home.limits.groupSegments &&
			offsetEntries*index.OffsetEntrySize <= config.SegmentIndexBytes &&
			timeEntries*index.TimeEntrySize <= config.SegmentIndexBytes
		if s.Base >= p.end || len(group) > 0 && (!fits || next-group[0].Base > math.MaxInt32) {
			return group, end
		}
		group, end = append(group, s), next
	}
	return group, end
}

// cleanGroup writes the retained records of a group to new segments, and syncs them under temporary
// names. It reports whether they differ from the group.
func (p *pass) cleanGroup(group []*segment.Segment) (changed bool, err error) {
	l := p.log
	l.compaction.swaps++
	if err := p.addOutput(group[0].Base); err != nil {
		return false, err
	}
	changed = len(group) > 1
	for _, s := range group {
		if err := p.expectAborted(&p.filter.Transactions, s.Base, s.Next); err != nil {
			return false, err
		}
		err := p.scan(s, 0, func(at int64, chunk []byte) error {
			changes, err := p.cleanChunk(s, at, chunk)
			changed = changed || changes
			return err
		})
		if err != nil {
			return false, err
		}
	}
	made := l.compaction.output
	made[len(made)-1].Created = group[len(group)-1].Created
	return changed, p.syncOutput()
}

// cleanChunk writes the retained records of a chunk of batches, and reports whether compaction
// changed any batch.
func (p *pass) cleanChunk(s *segment.Segment, at int64, chunk []byte) (changed bool, err error) {
	// The worker thread must not access the producer state, so call keepsHeader for every batch here,
	// on the shard.
	keepHeaders := p.keepHeaders[:0]
	for b, rest := batch.Batch(nil), chunk; len(rest) > 0; {
		b, rest, err = batch.Next(rest)
		assert.That(err == nil, "the cleaner's input consists of complete batches")
		keepHeaders = append(keepHeaders, p.keepsHeader(b))
	}
	p.keepHeaders, p.filter.Hold = keepHeaders, p.hold()
	c := p.cleaner
	c.retained = c.retained[:0]
	err = p.visitOnWorker(s, at, chunk, func(b batch.Batch) error {
		left, err := p.filter.Batch(b, keepHeaders[0])
		if err != nil {
			return err
		}
		keepHeaders = keepHeaders[1:]
		changed = changed || left == nil || &left[0] != &b[0]
		c.retained = append(c.retained, left...)
		return nil
	})
	for rest := c.retained; len(rest) > 0 && err == nil; {
		var b batch.Batch
		b, rest, err = batch.Next(rest)
		assert.That(err == nil, "the cleaner's output consists of complete batches")
		err = p.appendOutput(b)
	}
	return changed, err
}

// keepsHeader reports whether a batch is retained even if it has no records left. That applies to
// the last batch of the pass, so that a follower's log ends at the same offset as this one, and to
// batches that the producer state depends on. Source: Kafka, Cleaner.cleanInto. Unlike Kafka, a
// replicated log also retains the first batch of each leader epoch.
func (p *pass) keepsHeader(b batch.Batch) bool {
	if b.LastOffset() >= p.lastOffset {
		return true
	}
	if p.log.config.Replicated && p.beginsEpoch(b) {
		return true
	}
	return p.log.producers.DependsOn(b, p.upTo, p.lastMapped[b.ProducerID()])
}

// beginsEpoch reports whether a batch is the first of its leader epoch. A follower that replicates
// a compacted log learns from this batch where the previous epoch ends. If the batch were removed
// and that follower later became the leader, it would report too high an end offset for the
// previous epoch, and the old leader would keep uncommitted records. The first batch of the log's
// oldest known epoch counts too, because other replicas may know earlier epochs.
func (p *pass) beginsEpoch(b batch.Batch) bool {
	return b.LeaderEpoch() > 0 && p.log.EpochAt(b.BaseOffset()-1) != b.LeaderEpoch()
}

// addOutput creates another output segment.
func (p *pass) addOutput(base kafka.Offset) error {
	if err := p.check(); err != nil {
		return err
	}
	l := p.log
	s := segment.New(l.home.files, l.chain.Dir, base)
	s.Created, s.Compacting = l.home.Clock.Wall(), true
	s.UseCleanedNames(l.compaction.swaps)
	l.compaction.output = append(l.compaction.output, s)
	// Files with these temporary names may be left over from a pass that crashed. No State refers to
	// them, so replace them.
	if err := s.CreateReplacing(); err != nil {
		return fmt.Errorf("create %s: %w", s.Name, err)
	}
	return nil
}

// appendOutput appends a batch to the last output segment. It starts another segment if that one is
// full, which is possible because a rebuilt batch can be larger than the original.
func (p *pass) appendOutput(b batch.Batch) error {
	l := p.log
	s := l.compaction.output[len(l.compaction.output)-1]
	if s.Size > 0 && l.config.overflows(s, b) {
		if err := p.flush(s); err != nil {
			return err
		}
		if err := p.addOutput(b.BaseOffset()); err != nil {
			return err
		}
		s = l.compaction.output[len(l.compaction.output)-1]
	}
	s.Track(b, l.config.IndexIntervalBytes)
	p.keepAborted(s, b)
	p.out = append(p.out, b...)
	if len(p.out) < l.home.limits.cleanWriteBytes {
		return nil
	}
	return p.flush(s)
}

// overflows reports whether a batch does not fit into an output segment.
func (c *Config) overflows(s *segment.Segment, b batch.Batch) bool {
	return s.Size+int64(len(b)) > positionMax || b.LastOffset()-s.Base > math.MaxInt32 ||
		int64(s.Offsets.Count()+1)*index.OffsetEntrySize > max(c.SegmentIndexBytes, index.OffsetEntrySize)
}

// flush writes the buffered batches to an output segment.
func (p *pass) flush(s *segment.Segment) error {
	if len(p.out) == 0 {
		return nil
	}
	if err := s.Open(); err != nil {
		return err
	}
	at := s.Size - int64(len(p.out))
	if err := s.File.WriteAt(p.out, kafka.Position(at)); err != nil {
		return fmt.Errorf("write %s at %d: %w", s.Name, at, err)
	}
	written := int64(len(p.out))
	p.out = p.out[:0]
	if s.UnsyncedBytes() >= int64(p.log.home.limits.cleanedBytes) {
		// Sync regularly, or journal commits would queue behind all of the unsynced output.
		s.Acquire()
		err := s.SyncBatches(p.task)
		s.Release()
		if err = errors.Join(err, p.check()); err != nil {
			return err
		}
	}
	return p.pace(written)
}

// syncOutput syncs the output segments and their directory entries.
func (p *pass) syncOutput() error {
	l := p.log
	for i, s := range l.compaction.output {
		if i == len(l.compaction.output)-1 {
			if err := p.flush(s); err != nil {
				return err
			}
		}
		s.Seal()
		if err := p.syncSegment(s); err != nil {
			return err
		}
		if len(s.Aborted.PendingBytes()) > 0 {
			return fmt.Errorf("write %s: %w", s.Aborted.Name, env.ErrNoSpace)
		}
	}
	if err := l.home.Disk.SyncDir(p.task, l.chain.Dir); err != nil {
		return fmt.Errorf("sync directory %s: %w", l.chain.Dir, err)
	}
	return p.check()
}

// syncSegment syncs the files of an output segment. It stops once the pass is interrupted, because
// an index opens its file by name, and the directory's name may then belong to another log.
func (p *pass) syncSegment(s *segment.Segment) error {
	s.Acquire()
	defer s.Release()
	syncs := [...]func(*task.Task) error{s.SyncBatches, s.Offsets.Sync, s.Times.Sync, s.Aborted.Sync}
	for _, sync := range syncs {
		if err := sync(p.task); err != nil {
			return err
		}
		if err := p.check(); err != nil {
			return err
		}
	}
	return nil
}

// discardOutput removes the output segments of an unfinished pass. If the log is being deleted it
// only closes them, because another log may soon have the directory's name.
func (l *Log) discardOutput() {
	for _, s := range l.compaction.output {
		// Best effort: leftover files are removed by recovery, or by a later pass that reuses the swap
		// number in their names.
		_ = s.Retire()
		if !l.chain.Deleting {
			_ = s.Remove()
		}
	}
	l.compaction.output = nil
}
