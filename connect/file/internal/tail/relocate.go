package tail

import (
	"cmp"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/bmatcuk/doublestar/v4"
)

// relocate finds the new file of each lost cursor. A cursor is lost if the file at its path no
// longer has the content that the cursor read.
func (s *scan) relocate(lost []*cursor) {
	removed := map[*cursor]bool{}
	for _, c := range lost {
		s.addDirectory(filepath.Dir(c.path))
		if c.missing == 0 {
			s.occupied[c.path] = true
			s.wantRotations(c)
		}
		// A cursor at position 0 has no content to match. Remove it; adoptNewFiles creates a new one.
		removed[c] = c.position == 0
	}
	// Try each method on all cursors before the next, less reliable method.
	for _, find := range []func(*cursor) bool{
		s.findRenamed, s.findCopy, s.findRewritten, s.findShortCopy,
	} {
		lost = slices.DeleteFunc(lost, func(c *cursor) bool { return removed[c] || find(c) })
	}
	for _, c := range lost {
		removed[c] = s.expire(c)
	}
	s.cursors = slices.DeleteFunc(s.cursors, func(c *cursor) bool {
		if removed[c] {
			s.release(c)
		}
		return removed[c]
	})
}

// wantRotations selects the files that c's file was rotated to since the last scan, even if they
// do not match the pattern. A long outage leaves several.
func (s *scan) wantRotations(c *cursor) {
	s.wanted[c.path] = c.origin
	if c.unverified {
		return
	}
	for _, e := range s.rotations[c.origin] {
		// If c has read nothing, it has no checksum to match. Its rotated file is then recognised by an
		// equal modification time, which compression preserves.
		newer := e.modified > c.modified || e.modified == c.modified && c.position == 0 && c.hasData
		if e.id.inode == c.inode || newer && strings.HasPrefix(e.path, c.origin) {
			s.wanted[e.path] = c.origin
		}
	}
}

// moveTo assigns c to the first free candidate that has its content.
func (s *scan) moveTo(c *cursor, candidates ...entry) bool {
	for _, e := range candidates {
		// Skip files that are taken. Also skip a missing cursor's old path if another file has been there
		// since: lines there are new, even if they match.
		if !s.isFree(e) || c.missing != 0 && e.path == c.path && s.occupied[e.path] {
			continue
		}
		same, err := s.holds(e, c)
		if err != nil {
			s.warnUnreadable(e.path, err)
			delete(s.wanted, e.path) // the file may not be new, so do not adopt it
			c.changed = s.now()
		} else if same {
			s.assign(c, e)
			return true
		}
	}
	return false
}

func (s *scan) findRenamed(c *cursor) bool { return s.moveTo(c, s.byInode[c.inode]...) }

// findCopy handles copytruncate and compression.
func (s *scan) findCopy(c *cursor) bool { return s.moveTo(c, s.copiesOf(c, time.Second)...) }

// copiesOf returns the rotated files that are at most slack older than c's file, oldest first.
func (s *scan) copiesOf(c *cursor, slack time.Duration) []entry {
	copies := slices.Concat(s.rotations[c.path], s.rotations[c.origin])
	copies = slices.DeleteFunc(copies, func(e entry) bool {
		return e.modified < c.modified-int64(slack) || !s.isFree(e)
	})
	slices.SortFunc(copies, func(a, b entry) int {
		return cmp.Or(cmp.Compare(a.modified, b.modified), cmp.Compare(a.path, b.path))
	})
	return slices.Compact(copies)
}

// findRewritten handles a new inode with the old content, as after rsync or a restore.
func (s *scan) findRewritten(c *cursor) bool {
	e, exists := s.files[c.path]
	if c.unverified {
		return exists && s.keep(c)
	}
	// A missing cursor that still has its file open must not move: that file was deleted before the
	// one now at the path was created, so the two are unrelated.
	return exists && (c.missing == 0 || c.content == nil) && s.moveTo(c, e)
}

// findShortCopy handles a copytruncate rotation whose copy ends before the cursor's position. This
// happens if the cursor read lines that were written between the copy and the truncation.
func (s *scan) findShortCopy(c *cursor) bool {
	if c.missing != 0 || c.path != c.origin || s.files[c.path].id.inode != c.inode {
		return false
	}
	for _, e := range s.copiesOf(c, missingTimeout) {
		found, err := s.inspect(e, func(f *content) (bool, error) {
			if same, err := c.matchesHead(s.ctx, f); !same || err != nil {
				return false, err
			}
			if last, err := f.read(s.ctx, make([]byte, 1), c.position-1); len(last) > 0 || err != nil {
				return false, err
			}
			if f.compressed() {
				return true, c.seek(s.ctx, f, f.start)
			}
			return true, c.seek(s.ctx, f, e.size)
		})
		if s.warnUnreadable(e.path, err); found {
			s.assign(c, e)
			return true
		}
	}
	return false
}

// expire marks a cursor as missing, and reports whether to remove it. A file that is still open
// is first read to its end.
func (s *scan) expire(c *cursor) bool {
	if c.content != nil {
		info, err := c.content.file.Stat()
		if err != nil || s.taken[c.seen.id] || len(s.byInode[c.inode]) > 0 {
			s.release(c) // the file was truncated
		} else {
			c.observe(newEntry(c.path, info), s.now())
		}
	}
	if c.missing == 0 {
		s.lastMissing++
		c.missing, c.changed = s.lastMissing, s.now()
		if c.content == nil && c.archiveSize == 0 {
			s.logger.Info("file was truncated or deleted, and no rotated copy was found",
				"file", c.path, "position", c.position)
		}
	}
	if c.content == nil {
		c.unread, c.partial, c.seen = false, false, entry{}
	}
	if c.unread || c.partial || s.now().Sub(c.changed) < missingTimeout {
		return false
	}
	base, _ := doublestar.SplitPattern(s.Pattern)
	_, err := s.access.Stat(base)
	return err == nil // keep the cursor if the base directory may be unmounted
}
