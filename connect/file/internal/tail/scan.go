package tail

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"
	"time"
)

const (
	// missingTimeout is how long the offset of a deleted file is kept. A scan can miss a file that
	// is being renamed, and a writer can still append to a deleted one.
	missingTimeout = time.Minute
	// copyCheckBytes is how much of a new file is compared with the file it may be a copy of.
	copyCheckBytes = 64 << 10
)

// scan holds the state of one pass that matches cursors to files.
type scan struct {
	*Source
	ctx context.Context

	files     map[string]entry
	byInode   map[uint64][]entry
	rotations map[string][]entry // keyed by each path that originals returns
	listed    map[string]bool    // the directories already listed
	wanted    map[string]string  // the paths to read, each with its origin
	owners    map[string]*cursor
	occupied  map[string]bool // paths whose cursor was lost in this scan
	taken     map[fileID]bool // files with a cursor; a file with several names gets only one
}

func (s *Source) scan(ctx context.Context) error {
	paths, err := s.glob(ctx)
	if err != nil {
		return err
	}
	sc := &scan{
		Source: s, ctx: ctx, files: map[string]entry{}, byInode: map[uint64][]entry{},
		rotations: map[string][]entry{}, listed: map[string]bool{}, wanted: map[string]string{},
		owners: map[string]*cursor{}, occupied: map[string]bool{}, taken: map[fileID]bool{},
	}
	s.scanned, s.stale = true, false
	var lost []*cursor
	for _, c := range s.cursors {
		if c.missing != 0 || !sc.keep(c) {
			lost = append(lost, c)
		}
	}
	for _, path := range paths {
		sc.wanted[path] = path
		s.warnUnreadable(path, sc.add(path))
	}
	sc.relocate(lost)
	sc.adoptNewFiles()
	if len(s.cursors) == 0 {
		s.warn(s.Pattern, "no readable file matches; waiting for one")
	}
	// Oldest first, so that the rest of a rotated file precedes its replacement.
	slices.SortStableFunc(s.cursors, func(a, b *cursor) int {
		return cmp.Or(cmp.Compare(a.modified, b.modified), cmp.Compare(b.missing, a.missing),
			cmp.Compare(len(b.path), len(a.path)))
	})
	return ctx.Err()
}

// add records the file at path as a candidate for a cursor, unless it already has one.
func (s *scan) add(path string) error {
	if _, known := s.files[path]; known || s.owners[path] != nil {
		return nil
	}
	e, err := s.stat(path)
	if err != nil {
		return err
	}
	s.files[path] = e
	s.byInode[e.id.inode] = append(s.byInode[e.id.inode], e)
	for _, original := range originals(path) {
		s.rotations[original] = append(s.rotations[original], e)
	}
	return nil
}

// addDirectory adds the files of dir, because a rotated file need not match the pattern.
func (s *scan) addDirectory(dir string) {
	if s.listed[dir] {
		return
	}
	s.listed[dir] = true
	children, err := fs.ReadDir(tree{s.ctx, s.Source, dir}, ".")
	s.warnUnreadable(dir, err)
	for _, child := range children {
		_ = s.add(filepath.Join(dir, child.Name())) // ignore errors: most files are unrelated
	}
}

func (s *scan) isFree(e entry) bool { return !s.taken[e.id] && s.owners[e.path] == nil }

func (s *scan) assign(c *cursor, e entry) {
	if c.content != nil && (c.seen.id != e.id || c.content.compressed() && c.seen != e) {
		s.release(c)
	}
	c.key = key{path: e.path}
	c.observe(e, s.now())
	s.owners[e.path], s.taken[e.id] = c, true
}

// keep leaves c at its path, and returns true, if the file there still has c's content or if an
// error prevents the check.
func (s *scan) keep(c *cursor) bool {
	e, err := s.stat(c.path)
	same := err == nil && e == c.seen
	switch {
	case isAbsent(err):
		return false
	case err != nil || same:
	case c.unverified:
		same, err = s.inspect(e, func(f *content) (bool, error) {
			return true, c.seek(s.ctx, f, c.position)
		})
	case c.position > 0 && e.id.inode == c.inode:
		same, err = s.holds(e, c)
	}
	if err != nil && !errors.Is(err, errReplaced) {
		s.warnUnreadable(c.path, err)
		s.owners[c.path], s.taken[e.id] = c, true
		return true
	}
	if same = same && s.isFree(e); same {
		s.assign(c, e)
	}
	return same
}

// inspect applies a test to the content of e. A file in an unsupported format fails every test.
func (s *scan) inspect(e entry, test func(*content) (bool, error)) (bool, error) {
	file, err := s.open(e)
	if errors.Is(err, errArchive) {
		return false, nil
	} else if err != nil {
		return false, err
	}
	defer file.close()
	passed, err := test(file)
	return passed && err == nil, err
}

func (s *scan) holds(e entry, c *cursor) (bool, error) {
	return s.inspect(e, func(f *content) (bool, error) { return c.matches(s.ctx, f, e) })
}

// adoptNewFiles creates cursors for the wanted files that have none.
func (s *scan) adoptNewFiles() {
	// An original has a shorter name than its copies, and must be adopted before them.
	for _, path := range slices.SortedFunc(maps.Keys(s.files), func(a, b string) int {
		return cmp.Or(cmp.Compare(len(a), len(b)), cmp.Compare(a, b))
	}) {
		e, origin := s.files[path], s.wanted[path]
		if origin == "" || !s.isFree(e) {
			continue
		}
		copied := false
		for _, original := range originals(path) {
			if owner := s.owners[original]; owner != nil {
				copied = copied || s.mayBeCopy(e, owner)
				if filepath.Ext(original) != filepath.Ext(path) { // app-2.log may be a live file
					origin = owner.origin
				}
			}
		}
		if !copied {
			s.adopt(e, origin)
		} else if s.now().Sub(time.Unix(0, e.modified)) > missingTimeout {
			s.warn(path, "not reading a rotated file while it is a copy of the current one")
		}
	}
}

// adopt creates a cursor at the start of e. It records the first line, so that the first read can
// detect a truncation since this scan.
func (s *scan) adopt(e entry, origin string) {
	c := &cursor{state: state{origin: origin}}
	s.cursors = append(s.cursors, c)
	s.assign(c, e)
	_, err := s.inspect(e, func(f *content) (bool, error) {
		head, err := f.read(s.ctx, make([]byte, checksumBytes), 0)
		c.setHead(head)
		return true, err
	})
	s.warnUnreadable(e.path, err)
}

// mayBeCopy reports whether e may be a copy of c's file, made by a rotation that is about to
// truncate or delete the original. The cursor will then move to the copy, so reading the copy now
// would duplicate lines.
func (s *scan) mayBeCopy(e entry, c *cursor) bool {
	if e.size == 0 {
		return false // it is checked again when it grows
	}
	var start []byte
	readable, err := s.inspect(e, func(f *content) (_ bool, err error) {
		start, err = f.read(s.ctx, make([]byte, copyCheckBytes), 0)
		return true, err
	})
	if !readable {
		s.warnUnreadable(e.path, err)
		return err != nil
	}
	copied, err := s.inspect(c.seen, func(f *content) (bool, error) {
		original, err := f.read(s.ctx, make([]byte, len(start)), 0)
		if err != nil || bytes.Equal(original, start) {
			return true, err
		}
		intact, err := c.matches(s.ctx, f, c.seen) // false if truncated during this scan
		return !intact, err
	})
	return copied || err != nil
}
