package log

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"odradek/core/assert"
	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
)

// chain is a log's segments, oldest first; the last is the active one, the only
// one that is written to. It knows bytes and offsets, and nothing of
// producers, epochs or the journal.
//
// Invariant: segments[i].next <= segments[i+1].base; there is at least one.
type chain struct {
	disk     *openFiles
	dir      string
	segments []*segment
	// dirChanged is set when the directory's entries are not durable.
	dirChanged bool
	// leaving is set while the log is being removed: nothing of it has to become
	// durable any more, and a sync of the files ends early.
	leaving bool
	// status and created, the directory's number in rootSync, matter only to a deferred log.
	status  dirStatus
	created int
}

func newChain(disk *openFiles, dir string) chain { return chain{disk: disk, dir: dir} }

func (c *chain) active() *segment { return c.segments[len(c.segments)-1] }

// end is the offset behind the last batch.
func (c *chain) end() kafka.Offset { return c.active().next }

// sizeBytes is the size of all segments.
func (c *chain) sizeBytes() int64 {
	total := int64(0)
	for _, s := range c.segments {
		total += s.size
	}
	return total
}

// find returns the index of the segment that offset is in: the last one whose
// base is not above it; the first one for lower offsets.
func (c *chain) find(offset kafka.Offset) int {
	i, exact := slices.BinarySearchFunc(c.segments, offset, func(s *segment, o kafka.Offset) int {
		switch {
		case s.base < o:
			return -1
		case s.base > o:
			return 1
		}
		return 0
	})
	if !exact && i > 0 {
		i--
	}
	return i
}

// endOf is where the offsets of segment i end: where the next one begins.
func (c *chain) endOf(i int) kafka.Offset {
	if i+1 < len(c.segments) {
		return c.segments[i+1].base
	}
	return math.MaxInt64
}

// from is the first segment that has something at an offset or above, nil if none has.
func (c *chain) from(offset kafka.Offset) *segment {
	for i := c.find(offset); i < len(c.segments); i++ {
		if s := c.segments[i]; s.next > offset {
			return s
		}
	}
	return nil
}

// buffer returns the shard's buffer for reading headers without waiting.
func (c *chain) buffer() []byte {
	if c.disk.scratch == nil {
		c.disk.scratch = make([]byte, scratchBytes)
	}
	return c.disk.scratch
}

// add makes a new active segment. Files of that name may be left over from
// before a crash, or from an attempt that found the disk full; every segment
// that counts is in the chain, so they go.
func (c *chain) add(base kafka.Offset) (*segment, error) {
	assert.That(len(c.segments) == 0 || c.end() <= base, "segments are ordered and do not overlap")
	return c.addAnywhere(base)
}

// addAnywhere is add for who drops all other segments next: the new one need not follow them.
func (c *chain) addAnywhere(base kafka.Offset) (*segment, error) {
	if len(c.segments) > 0 {
		if err := c.active().writeOut(); err != nil {
			return nil, err
		}
	}
	s := newSegment(c.disk, c.dir, base)
	err := s.create()
	if errors.Is(err, env.ErrExist) {
		// If only an index existed, the log file is open.
		if err = errors.Join(s.closeFiles(), s.remove()); err == nil {
			err = s.create()
		}
	}
	if err != nil {
		// Best effort: whoever makes a segment of that base removes what is left.
		_ = s.closeFiles()
		_ = s.remove()
		return nil, fmt.Errorf("create segment %s: %w", s.name, err)
	}
	c.dirChanged = true
	if len(c.segments) > 0 {
		c.active().seal()
	}
	c.segments = append(c.segments, s)
	return s, nil
}

// mustRoll reports whether a batch must go into a new segment. The rules are
// Kafka's (LogSegment.shouldRoll).
func (c *chain) mustRoll(
	b batch.Batch, last kafka.Offset, config *Config, now kafka.Timestamp,
) bool {
	s := c.active()
	if s.size == 0 {
		return last-s.base > math.MaxInt32
	}
	if s.size > config.SegmentBytes-int64(len(b)) {
		return true
	}
	waited := int64(now - s.created)
	if s.firstTimestamp >= 0 {
		waited = int64(b.MaxTimestamp() - s.firstTimestamp)
	}
	if waited > config.rollMs()-s.jitter {
		return true
	}
	// The time index keeps one place for the entry that seals it.
	entriesMax := config.SegmentIndexBytes / offsetEntrySize
	timesMax := config.SegmentIndexBytes/timeEntrySize - 1
	return int64(s.offsets.count()) >= entriesMax || int64(s.times.count()) >= timesMax ||
		last-s.base > math.MaxInt32
}

// truncate cuts everything from offset on, which begins at position of the
// segment with that base.
func (c *chain) truncate(
	t *task.Task, offset, base kafka.Offset, position int64,
) error {
	for len(c.segments) > 1 && c.active().base > base {
		s := c.active()
		c.segments = c.segments[:len(c.segments)-1]
		c.dirChanged = true
		if err := errors.Join(s.retire(), s.remove()); err != nil {
			return err
		}
	}
	s := c.active()
	if s.base != base || position > s.size {
		return fmt.Errorf("%w: %s: cannot truncate to byte %d of segment %d: the log ends at byte %d"+
			" of segment %d",
			ErrCorrupt, c.dir, position, base, s.size, s.base)
	}
	scratch := make([]byte, scratchBytes)
	if c.disk.loop == nil { // startup is retried as a whole
		return s.truncate(t, position, offset, scratch)
	}
	return retry(t, func() error { return s.truncate(t, position, offset, scratch) })
}

// at is where a run of segments is in the chain; ok is false when they are not all
// there any more, one behind the other.
func (c *chain) at(run []*segment) (first int, ok bool) {
	first = slices.Index(c.segments, run[0])
	if first < 0 || first+len(run) > len(c.segments) {
		return 0, false
	}
	return first, slices.Equal(c.segments[first:first+len(run)], run)
}

// replace puts segments in the place of a run of others.
func (c *chain) replace(run, made []*segment) {
	first, ok := c.at(run)
	assert.That(ok && first+len(run) < len(c.segments),
		"C-ActiveUntouched: replaced segments are in the chain and exclude the active segment")
	c.segments = slices.Replace(c.segments, first, first+len(run), made...)
	for i := max(first, 1); i < len(c.segments); i++ {
		assert.That(c.segments[i-1].next <= c.segments[i].base, "segments are ordered and do not overlap")
	}
}

// sync makes everything in the files durable.
func (c *chain) sync(t *task.Task) error {
	segments := slices.DeleteFunc(slices.Clone(c.segments), func(s *segment) bool {
		return !s.dirty() && !s.aborted.created
	})
	var failed error
	task.Each(t, "sync a segment", len(segments), syncsAtATime, func(t *task.Task, i int) {
		if failed != nil {
			return
		}
		if err := c.syncSegment(t, segments[i]); err != nil {
			failed = err
		}
	})
	if failed == nil {
		failed = c.syncCreation(t)
	}
	if failed != nil || !c.dirChanged {
		return failed
	}
	c.dirChanged = false
	if err := c.disk.SyncDir(t, c.dir); err != nil {
		c.dirChanged = true
		return fmt.Errorf("sync directory %s: %w", c.dir, err)
	}
	return nil
}

func (c *chain) syncSegment(t *task.Task, s *segment) error {
	if c.leaving {
		return errLeaving
	}
	if s.dirty() && !s.retired {
		s.acquire()
		err := s.sync(t)
		s.release()
		if err != nil {
			return err
		}
	}
	if s.aborted.created {
		s.aborted.created, c.dirChanged = false, true
	}
	return nil
}

// close gives all files up.
func (c *chain) close() error {
	var err error
	for _, s := range c.segments {
		err = errors.Join(err, s.retire())
	}
	return err
}
