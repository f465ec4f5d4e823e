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
)

const (
	// groupSegmentsMax bounds the segments that one swap replaces: their files are
	// removed in one turn.
	groupSegmentsMax = 32
	// cleanWriteBytes is how much is written at a time: one call for many batches.
	cleanWriteBytes = 64 << 10
	// positionMax is the highest position that an entry of an offset index holds; Kafka
	// reads it as an int32.
	positionMax = math.MaxInt32
)

// rewrite thins every segment that begins below the pass's end, group by group, each
// of which takes the place of its segments before the next one is begun.
func (p *pass) rewrite() error {
	for next := kafka.Offset(0); ; {
		group, behind := p.group(next)
		if len(group) == 0 {
			return nil
		}
		changed, err := p.thinGroup(group)
		if err != nil {
			return err
		}
		firstDirty := p.log.compaction.firstDirty
		if behind >= p.end {
			firstDirty = p.end
		}
		if changed {
			err = p.log.swap(p.task, p, group, firstDirty)
		} else {
			p.log.compaction.firstDirty = firstDirty
			p.log.dropMade()
		}
		if err != nil {
			return err
		}
		next = behind
	}
}

// group is the next run of segments that become one, and the offset behind them. They
// are of a size together that one may have. Source: Kafka, Cleaner.groupSegmentsBySize.
func (p *pass) group(from kafka.Offset) (group []*segment.Segment, behind kafka.Offset) {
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
		fits := size <= config.SegmentBytes && len(group) < p.log.home.limits.grouped &&
			offsetEntries*index.OffsetEntrySize <= config.SegmentIndexBytes &&
			timeEntries*index.TimeEntrySize <= config.SegmentIndexBytes
		if s.Base >= p.end || len(group) > 0 && (!fits || next-group[0].Base > math.MaxInt32) {
			return group, behind
		}
		group, behind = append(group, s), next
	}
	return group, behind
}

// thinGroup writes what stays of a group's segments to new ones, and makes them
// durable under names of their own. It reports whether anything is other than it was.
func (p *pass) thinGroup(group []*segment.Segment) (changed bool, err error) {
	l := p.log
	l.compaction.swaps++
	if err := p.make(group[0].Base); err != nil {
		return false, err
	}
	changed = len(group) > 1
	for _, s := range group {
		if err := p.expectAborted(&p.thin.Transactions, s.Base, s.Next); err != nil {
			return false, err
		}
		err := p.scan(s, 0, func(at int64, lot []byte) error {
			changes, err := p.thinLot(s, at, lot)
			changed = changed || changes
			return err
		})
		if err != nil {
			return false, err
		}
	}
	made := l.compaction.made
	made[len(made)-1].Created = group[len(group)-1].Created
	return changed, p.finishMade()
}

// thinLot writes what stays of some batches, and reports whether anything is other than it
// was.
func (p *pass) thinLot(s *segment.Segment, at int64, lot []byte) (changed bool, err error) {
	// Whose last batch is whose is the log's to know, so it is asked before.
	places := p.places[:0]
	for b, rest := batch.Batch(nil), lot; len(rest) > 0; {
		b, rest, err = batch.Next(rest)
		assert.That(err == nil, "the cleaner's input consists of complete batches")
		places = append(places, p.stays(b))
	}
	p.places, p.thin.Hold = places, p.hold()
	c := p.cleaner
	c.left = c.left[:0]
	err = p.beside(s, at, lot, func(b batch.Batch) error {
		left, err := p.thin.Batch(b, places[0])
		if err != nil {
			return err
		}
		places = places[1:]
		changed = changed || left == nil || &left[0] != &b[0]
		c.left = append(c.left, left...)
		return nil
	})
	for rest := c.left; len(rest) > 0 && err == nil; {
		var b batch.Batch
		b, rest, err = batch.Next(rest)
		assert.That(err == nil, "the cleaner's output consists of complete batches")
		err = p.put(b)
	}
	return changed, err
}

// stays reports whether a batch stays even without records: the last one that is
// compacted, so that a follower's log ends where this one does, and the one with the
// last sequence of a producer, or the marker with the last epoch. Source: Kafka,
// Cleaner.cleanInto. Unlike there, one that beginsEpoch stays in a replicated log.
func (p *pass) stays(b batch.Batch) bool {
	if b.LastOffset() >= p.lastOffset {
		return true
	}
	if p.log.config.Replicated && p.beginsEpoch(b) {
		return true
	}
	return p.log.producers.DependsOn(b, p.upTo, p.lastMapped[b.ProducerID()])
}

// beginsEpoch reports whether a batch is the first of its leader epoch. A replica that is filled
// from a compacted log learns by it where the epoch before ends. Without it, it would later tell
// the leader of that epoch that what it had not committed may stay. That holds for the first epoch
// which this log knows, too: others may know earlier ones.
func (p *pass) beginsEpoch(b batch.Batch) bool {
	return b.LeaderEpoch() > 0 && p.log.EpochAt(b.BaseOffset()-1) != b.LeaderEpoch()
}

// make begins another segment for what stays.
func (p *pass) make(base kafka.Offset) error {
	if err := p.check(); err != nil {
		return err
	}
	l := p.log
	s := segment.New(l.home.files, l.chain.Dir, base)
	s.Created, s.Compacting = l.home.Clock.Wall(), true
	s.UseCleanedNames(l.compaction.swaps)
	l.compaction.made = append(l.compaction.made, s)
	// A crash may have left the files of a pass that no State refers to.
	if err := s.CreateReplacing(); err != nil {
		return fmt.Errorf("create %s: %w", s.Name, err)
	}
	return nil
}

// put appends a batch to the last segment being made, or to another one when that is
// full: rebuilt batches may be longer than they were.
func (p *pass) put(b batch.Batch) error {
	l := p.log
	s := l.compaction.made[len(l.compaction.made)-1]
	if s.Size > 0 && l.config.fills(s, b) {
		if err := p.flush(s); err != nil {
			return err
		}
		if err := p.make(b.BaseOffset()); err != nil {
			return err
		}
		s = l.compaction.made[len(l.compaction.made)-1]
	}
	s.Track(b, l.config.IndexIntervalBytes)
	p.keepAborted(s, b)
	p.out = append(p.out, b...)
	if len(p.out) < l.home.limits.cleanWriteBytes {
		return nil
	}
	return p.flush(s)
}

// fills reports whether a batch has no room any more in a segment being made.
func (c *Config) fills(s *segment.Segment, b batch.Batch) bool {
	return s.Size+int64(len(b)) > positionMax || b.LastOffset()-s.Base > math.MaxInt32 ||
		int64(s.Offsets.Count()+1)*index.OffsetEntrySize > max(c.SegmentIndexBytes, index.OffsetEntrySize)
}

// flush writes what waits for the segment being made.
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
		// To go on before the device has it would have commits wait behind all of it.
		s.Acquire()
		err := s.SyncBatches(p.task)
		s.Release()
		if err = errors.Join(err, p.check()); err != nil {
			return err
		}
	}
	return p.pace(written)
}

// finishMade makes the segments that were made durable, names and all.
func (p *pass) finishMade() error {
	l := p.log
	for i, s := range l.compaction.made {
		if i == len(l.compaction.made)-1 {
			if err := p.flush(s); err != nil {
				return err
			}
		}
		s.Seal()
		s.Acquire()
		err := s.SyncAll(p.task)
		s.Release()
		if err != nil {
			return err
		}
		if err := p.check(); err != nil {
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

// dropMade removes the segments that a pass was making, if there are any. Those of a log
// that is being removed go with its directory: another log may soon have its name.
func (l *Log) dropMade() {
	for _, s := range l.compaction.made {
		// Best effort: recovery removes what is left, and a later pass of that number.
		_ = s.Retire()
		if !l.chain.Deleting {
			_ = s.Remove()
		}
	}
	l.compaction.made = nil
}
