package segment

import (
	"fmt"

	"odradek/core/log/internal/fileio"
	"odradek/core/log/internal/filename"
)

// UseCleanedNames gives a segment without files the temporary names of a swap's output.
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
		s.Aborted.Name = plain.Aborted.Name // a truncation can make the segment the active one
	}
	for _, name := range names {
		if err := s.Pool.Rename(*name[0], *name[1]); err != nil {
			return fmt.Errorf("rename %s: %w", *name[0], err)
		}
		*name[0] = *name[1]
	}
	return nil
}

// RemoveTransactionIndex removes the .txnindex of a replaced segment, unless the replacement has
// renamed its own over it.
func (s *Segment) RemoveTransactionIndex(replacement *Segment) error {
	if replacement.Aborted.Exists || !s.Aborted.HasFile() {
		return nil
	}
	return fileio.RemoveIfExists(s.Pool, s.Aborted.Name)
}
