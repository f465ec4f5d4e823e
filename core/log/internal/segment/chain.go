package segment

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"odradek/core/assert"
	"odradek/core/internal/fileio"
	"odradek/core/kafka"
	"odradek/core/log/internal/batchfile"
	"odradek/core/task"
)

// Chain is the list of a log's segments. It handles bytes and offsets, and does not track
// producers, leader epochs or the journal.
type Chain struct {
	disk *Pool
	Dir  string
	// Segments are in offset order, and only the last one is appended to. Invariant: there is at least
	// one, and Segments[i].Next <= Segments[i+1].Base.
	Segments []*Segment
	// DirDirty is set while the directory has unsynced changes.
	DirDirty bool
	// Deleting is set while the log is being deleted. Sync then stops early, with ErrDeleting.
	Deleting bool
	// Status tracks the creation of the directory of a deferred log, which has none until its first
	// append. created is the directory's sequence number among new directories. rootSync uses the
	// number to check whether a sync of the parent directory has already made this one durable.
	Status  dirStatus
	created int
}

// NewChain returns a chain without segments. The caller must add one.
func NewChain(disk *Pool, dir string) Chain { return Chain{disk: disk, Dir: dir} }

// Active returns the last segment, which receives the appends.
func (c *Chain) Active() *Segment { return c.Segments[len(c.Segments)-1] }

// End returns the offset after the last batch.
func (c *Chain) End() kafka.Offset { return c.Active().Next }

// SizeBytes returns the total size of the segments.
func (c *Chain) SizeBytes() int64 {
	total := int64(0)
	for _, s := range c.Segments {
		total += s.Size
	}
	return total
}

// Find returns the index of the last segment whose base offset is not above offset, or 0 if there
// is none.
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

// EndOf returns the base offset of the segment after segment i, or the maximum offset for the
// active one.
func (c *Chain) EndOf(i int) kafka.Offset {
	if i+1 < len(c.Segments) {
		return c.Segments[i+1].Base
	}
	return math.MaxInt64
}

// From returns the first segment that ends after an offset, or nil.
func (c *Chain) From(offset kafka.Offset) *Segment {
	for i := c.Find(offset); i < len(c.Segments); i++ {
		if s := c.Segments[i]; s.Next > offset {
			return s
		}
	}
	return nil
}

// Add creates a new active segment and seals the previous one. It replaces any files of that name,
// which can only be left from a crash or from an attempt on a full disk.
func (c *Chain) Add(base kafka.Offset) (*Segment, error) {
	assert.That(len(c.Segments) == 0 || c.End() <= base, "segments are ordered and do not overlap")
	return c.AddUnordered(base)
}

// AddUnordered is like Add, but allows any base offset. The caller must then remove all other
// segments.
func (c *Chain) AddUnordered(base kafka.Offset) (*Segment, error) {
	if len(c.Segments) > 0 {
		if err := c.Active().Flush(); err != nil {
			return nil, err
		}
	}
	s := New(c.disk, c.Dir, base)
	if err := s.CreateReplacing(); err != nil {
		// Best effort: the next attempt removes any leftovers.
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

// Truncate removes the records from offset on. base and position locate the first of them: the base
// offset of its segment, and its position in that file.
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
	if c.disk.loop == nil { // during recovery there are no retries: an error fails the startup
		return s.truncate(t, position, offset, scratch)
	}
	return fileio.Retry(t, func() error { return s.truncate(t, position, offset, scratch) })
}

// IndexOf returns the index of a run of segments. ok is false unless they are all still in the
// chain, consecutively.
func (c *Chain) IndexOf(run []*Segment) (first int, ok bool) {
	first = slices.Index(c.Segments, run[0])
	if first < 0 || first+len(run) > len(c.Segments) {
		return 0, false
	}
	return first, slices.Equal(c.Segments[first:first+len(run)], run)
}

// Replace replaces a run of closed segments by their compacted output.
func (c *Chain) Replace(run, output []*Segment) {
	first, ok := c.IndexOf(run)
	assert.That(ok && first+len(run) < len(c.Segments),
		"C-ActiveUntouched: replaced segments are in the chain and exclude the active segment")
	for _, s := range output {
		if old := c.Segments[c.Find(s.Base)]; old.Base == s.Base {
			s.Snapshot = old.Snapshot // the file stays
		}
	}
	c.Segments = slices.Replace(c.Segments, first, first+len(run), output...)
	for i := max(first, 1); i < len(c.Segments); i++ {
		assert.That(c.Segments[i-1].Next <= c.Segments[i].Base, "segments are ordered and do not overlap")
	}
}

// Sync makes all segments and their directory entries durable.
func (c *Chain) Sync(t *task.Task) error {
	segments := slices.DeleteFunc(slices.Clone(c.Segments), func(s *Segment) bool {
		return !s.dirty() && !s.Aborted.Created
	})
	var failed error
	task.Each(t, "sync a segment", len(segments), ConcurrentSyncsMax, func(t *task.Task, i int) {
		if failed != nil {
			return
		}
		if err := c.SyncSegment(t, segments[i]); err != nil {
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

// SyncSegment syncs the files of a current or former segment, but not their directory.
func (c *Chain) SyncSegment(t *task.Task, s *Segment) error {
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

// Close retires all segments.
func (c *Chain) Close() error {
	var err error
	for _, s := range c.Segments {
		err = errors.Join(err, s.Retire())
	}
	return err
}

// ConcurrentSyncsMax is the number of a log's files that are synced concurrently. With small
// segments there can be hundreds, and the journal cannot recycle its files until they are synced.
const ConcurrentSyncsMax = 16

// ErrDeleting means that a sync stopped because the log is being deleted.
var ErrDeleting = errors.New("the log is being removed")

// BatchesFrom is like From, but skips segments that compaction has emptied, as a read does.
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
	defer s.Release() // closes the segment if too many files are open
	w := s.NewWalker(t)
	position, err := s.PositionBefore(&w, offset)
	var h batchfile.Header
	for ; err == nil && h.Next <= offset; position += h.Size {
		h, err = w.At(position)
	}
	return h.Epoch, err
}
