package segment

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"odradek/core/assert"
	"odradek/core/kafka"
	"odradek/core/log/internal/batchfile"
	"odradek/core/log/internal/fileio"
	"odradek/core/task"
)

// Chain is a log's segments, oldest first; the last is the active one, the only
// one that is written to. It knows bytes and offsets, and nothing of
// producers, epochs or the journal.
//
// Invariant: segments[i].next <= segments[i+1].base; there is at least one.
type Chain struct {
	disk     *Pool
	Dir      string
	Segments []*Segment
	// DirDirty is set when the directory's entries are not durable.
	DirDirty bool
	// Deleting is set while the log is being removed: nothing of it has to become
	// durable any more, and a sync of the files ends early.
	Deleting bool
	// Status and created, the directory's number in rootSync, matter only to a deferred log.
	Status  dirStatus
	created int
}

// NewChain returns a chain without segments. The caller must add one.
func NewChain(disk *Pool, dir string) Chain { return Chain{disk: disk, Dir: dir} }

// Active returns the last segment, which receives the appends.
func (c *Chain) Active() *Segment { return c.Segments[len(c.Segments)-1] }

// End is the offset behind the last batch.
func (c *Chain) End() kafka.Offset { return c.Active().Next }

// SizeBytes is the size of all segments.
func (c *Chain) SizeBytes() int64 {
	total := int64(0)
	for _, s := range c.Segments {
		total += s.Size
	}
	return total
}

// Find returns the index of the segment that offset is in: the last one whose
// base is not above it; the first one for lower offsets.
func (c *Chain) Find(offset kafka.Offset) int {
	i, exact := slices.BinarySearchFunc(c.Segments, offset, func(s *Segment, o kafka.Offset) int {
		switch {
		case s.Base < o:
			return -1
		case s.Base > o:
			return 1
		}
		return 0
	})
	if !exact && i > 0 {
		i--
	}
	return i
}

// EndOf is where the offsets of segment i end: where the next one begins.
func (c *Chain) EndOf(i int) kafka.Offset {
	if i+1 < len(c.Segments) {
		return c.Segments[i+1].Base
	}
	return math.MaxInt64
}

// From is the first segment that has something at an offset or above, nil if none has.
func (c *Chain) From(offset kafka.Offset) *Segment {
	for i := c.Find(offset); i < len(c.Segments); i++ {
		if s := c.Segments[i]; s.Next > offset {
			return s
		}
	}
	return nil
}

// Add makes a new active segment. Files of that name may be left over from
// before a crash, or from an attempt that found the disk full; every segment
// that counts is in the chain, so they go.
func (c *Chain) Add(base kafka.Offset) (*Segment, error) {
	assert.That(len(c.Segments) == 0 || c.End() <= base, "segments are ordered and do not overlap")
	return c.AddUnordered(base)
}

// AddUnordered is add for who drops all other segments next: the new one need not follow them.
func (c *Chain) AddUnordered(base kafka.Offset) (*Segment, error) {
	if len(c.Segments) > 0 {
		if err := c.Active().Flush(); err != nil {
			return nil, err
		}
	}
	s := New(c.disk, c.Dir, base)
	if err := s.CreateReplacing(); err != nil {
		// Best effort: whoever makes a segment of that base removes what is left.
		_ = s.CloseFiles()
		_ = s.Remove()
		return nil, fmt.Errorf("create segment %s: %w", s.Name, err)
	}
	c.DirDirty = true
	if len(c.Segments) > 0 {
		c.Active().Seal()
	}
	c.Segments = append(c.Segments, s)
	return s, nil
}

// Truncate cuts everything from offset on, which begins at position of the
// segment with that base.
func (c *Chain) Truncate(
	t *task.Task, offset, base kafka.Offset, position int64,
) error {
	for len(c.Segments) > 1 && c.Active().Base > base {
		s := c.Active()
		c.Segments = c.Segments[:len(c.Segments)-1]
		c.DirDirty = true
		if err := errors.Join(s.Retire(), s.Remove()); err != nil {
			return err
		}
	}
	s := c.Active()
	if s.Base != base || position > s.Size {
		return fmt.Errorf("%w: %s: cannot truncate to byte %d of segment %d: the log ends at byte %d"+
			" of segment %d",
			batchfile.ErrCorrupt, c.Dir, position, base, s.Size, s.Base)
	}
	scratch := make([]byte, scratchBytes)
	if c.disk.loop == nil { // startup is retried as a whole
		return s.truncate(t, position, offset, scratch)
	}
	return fileio.Retry(t, func() error { return s.truncate(t, position, offset, scratch) })
}

// IndexOf is where a run of segments is in the chain; ok is false when they are not all
// there any more, one behind the other.
func (c *Chain) IndexOf(run []*Segment) (first int, ok bool) {
	first = slices.Index(c.Segments, run[0])
	if first < 0 || first+len(run) > len(c.Segments) {
		return 0, false
	}
	return first, slices.Equal(c.Segments[first:first+len(run)], run)
}

// Replace puts segments in the place of a run of others.
func (c *Chain) Replace(run, made []*Segment) {
	first, ok := c.IndexOf(run)
	assert.That(ok && first+len(run) < len(c.Segments),
		"C-ActiveUntouched: replaced segments are in the chain and exclude the active segment")
	c.Segments = slices.Replace(c.Segments, first, first+len(run), made...)
	for i := max(first, 1); i < len(c.Segments); i++ {
		assert.That(c.Segments[i-1].Next <= c.Segments[i].Base, "segments are ordered and do not overlap")
	}
}

// Sync makes everything in the files durable.
func (c *Chain) Sync(t *task.Task) error {
	segments := slices.DeleteFunc(slices.Clone(c.Segments), func(s *Segment) bool {
		return !s.dirty() && !s.Aborted.Created
	})
	var failed error
	task.Each(t, "sync a segment", len(segments), ConcurrentSyncsMax, func(t *task.Task, i int) {
		if failed != nil {
			return
		}
		if err := c.syncSegment(t, segments[i]); err != nil {
			failed = err
		}
	})
	if failed == nil {
		failed = c.SyncCreation(t)
	}
	if failed != nil || !c.DirDirty {
		return failed
	}
	c.DirDirty = false
	if err := c.disk.SyncDir(t, c.Dir); err != nil {
		c.DirDirty = true
		return fmt.Errorf("sync directory %s: %w", c.Dir, err)
	}
	return nil
}

func (c *Chain) syncSegment(t *task.Task, s *Segment) error {
	if c.Deleting {
		return ErrDeleting
	}
	if s.dirty() && !s.Retired {
		s.Acquire()
		err := s.SyncAll(t)
		s.Release()
		if err != nil {
			return err
		}
	}
	if s.Aborted.Created {
		s.Aborted.Created, c.DirDirty = false, true
	}
	return nil
}

// Close gives all files up.
func (c *Chain) Close() error {
	var err error
	for _, s := range c.Segments {
		err = errors.Join(err, s.Retire())
	}
	return err
}

// ConcurrentSyncsMax is how many files of a log are written and synced at a time: a log of small
// segments may have hundreds that wait, and the journal with them.
const ConcurrentSyncsMax = 16

// ErrDeleting ends a sync of the files of a log that is being removed.
var ErrDeleting = errors.New("the log is being removed")

// BatchesFrom returns the segment that Read uses for an offset, or nil. It skips segments that
// compaction has emptied.
func (c *Chain) BatchesFrom(offset kafka.Offset) *Segment {
	for _, s := range c.Segments[c.Find(offset):] {
		if s.Next > offset && s.Size > 0 {
			return s
		}
	}
	return nil
}

// EpochFrom returns the epoch of the first batch that ends after an offset, or NoLeaderEpoch.
func (c *Chain) EpochFrom(t *task.Task, offset kafka.Offset) (kafka.LeaderEpoch, error) {
	s := c.BatchesFrom(offset)
	if s == nil {
		return kafka.NoLeaderEpoch, nil
	}
	s.Acquire()
	defer s.Release() // which closes it if too many files are open
	w := s.NewWalker(t)
	position, err := s.PositionBefore(&w, offset)
	var h batchfile.Header
	for ; err == nil && h.Next <= offset; position += h.Size {
		h, err = w.At(position)
	}
	return h.Epoch, err
}
