package segment

import (
	"fmt"

	"odradek/core/internal/fileio"
	"odradek/core/log/internal/filename"
)

// UseCleanedNames switches a segment to the temporary file names of compaction output. swap is the
// sequence number of the swap, the step that will replace the old segments by this output. The
// segment's files must not exist yet.
func (s *Segment) UseCleanedNames(swap int64) {
	s.Name = filename.Cleaned(s.Name, swap)
	s.Offsets.Name = filename.Cleaned(s.Offsets.Name, swap)
	s.Times.Name = filename.Cleaned(s.Times.Name, swap)
	s.Aborted.Name = filename.Cleaned(s.Aborted.Name, swap)
}

// RenameCleaned renames the files of a compacted segment to their final names.
func (s *Segment) RenameCleaned(dir string) error {
	plain := New(s.Pool, dir, s.Base)
	names := [][2]*string{{&s.Times.Name, &plain.Times.Name},
		{&s.Offsets.Name, &plain.Offsets.Name}, {&s.Name, &plain.Name}}
	if s.Aborted.Exists {
		names = append(names, [2]*string{&s.Aborted.Name, &plain.Aborted.Name})
	} else {
		// There is no .txnindex to rename. Set its final name anyway: a truncation may make the segment
		// active again, and an aborted transaction would then create the file.
		s.Aborted.Name = plain.Aborted.Name
	}
	for _, name := range names {
		if err := s.Pool.Rename(*name[0], *name[1]); err != nil {
			return fmt.Errorf("rename %s: %w", *name[0], err)
		}
		*name[0] = *name[1]
	}
	return nil
}

// RemoveTransactionIndex removes the .txnindex of a replaced segment. It does nothing if the
// replacement has a .txnindex, because renaming that file has already overwritten the old one.
func (s *Segment) RemoveTransactionIndex(replacement *Segment) error {
	if replacement.Aborted.Exists || !s.Aborted.HasFile() {
		return nil
	}
	return fileio.RemoveIfExists(s.Pool, s.Aborted.Name)
}
