package file

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"

	"odradek/connect"
	"odradek/connect/file/internal/logfile"
)

// version identifies a state of the output file.
type version struct {
	Sequence int64        `json:"sequence"` // counts the appends
	End      logfile.Mark `json:"end"`
}

func versionOf(ctx context.Context, file *os.File, size, sequence int64) (version, error) {
	end, err := (&logfile.Reader{File: file}).MarkAt(ctx, size)
	if err == io.EOF { // it has just been truncated
		err = nil
	}
	return version{sequence, end}, err
}

// compare reports whether file contains v, and returns its size.
func (v version) compare(ctx context.Context, file *os.File) (has bool, size int64, err error) {
	if has, err = (&logfile.Reader{File: file}).Has(ctx, v.End); err == nil {
		size, err = file.Seek(0, io.SeekEnd)
	}
	return has, size, err
}

// follow reports whether the next records belong at the end of file: it has the last append, or it
// has been rotated. In that case, s.last moves on to the new file.
func (s *fileSink) follow(ctx context.Context, file *os.File) (bool, error) {
	last := s.last.File
	has, size, err := last.compare(ctx, file)
	if last.End.Position == 0 {
		s.last.Start = size
	}
	if has || err != nil {
		return has, err
	}
	current, err := versionOf(ctx, file, size, last.Sequence)
	if err != nil {
		return false, err
	}
	rotated, err := s.findRotated(func(r *logfile.Reader, _ os.FileInfo) bool {
		// A file that repeats records of its predecessor is a backup, for which that was moved aside.
		repeats, _ := r.Has(ctx, current.End)
		has, _ := r.Has(ctx, last.End) // an unreadable file is not the copy
		return has && (!repeats || current.End.Position <= s.last.Start)
	})
	if err = errors.Join(err, ctx.Err()); err != nil || !rotated && size > 0 {
		return false, err
	}
	if size > 0 { // otherwise the file may still be put back
		s.last.File = current
	} else if !rotated {
		s.task.Logger.Warn("file was truncated, deleted or moved, and no rotated copy was found; "+
			"continuing in an empty file; to write the earlier records again, reset the offsets",
			"file", s.path)
	}
	s.last.Start = size
	return true, nil
}

// findRotated reports whether a generation of the file passes a test. It tries the newest first.
func (s *fileSink) findRotated(test func(*logfile.Reader, os.FileInfo) bool) (bool, error) {
	const maxTried = 8 // each may have to be decompressed
	dir, err := s.task.Access.OpenFile(filepath.Dir(s.path), os.O_RDONLY, 0)
	if err != nil {
		return false, err
	}
	defer dir.Close()
	names, err := dir.Readdirnames(0)
	own := filepath.Base(s.path)
	var generations []os.FileInfo
	for _, name := range names {
		if name != own && slices.ContainsFunc(logfile.ParseName(name).Originals(),
			func(o logfile.Original) bool { return o.Name == own }) {
			if info, err := s.task.Access.Stat(filepath.Join(filepath.Dir(s.path), name)); err == nil {
				generations = append(generations, info)
			}
		}
	}
	slices.SortFunc(generations, func(a, b os.FileInfo) int {
		return b.ModTime().Compare(a.ModTime())
	})
	generations = generations[:min(len(generations), maxTried)]
	return slices.ContainsFunc(generations, func(info os.FileInfo) bool {
		file, err := s.task.Access.OpenFile(
			filepath.Join(filepath.Dir(s.path), info.Name()), os.O_RDONLY, 0)
		if err != nil {
			return false
		}
		defer file.Close()
		r, err := logfile.NewReader(file)
		return err == nil && test(r, info)
	}), err
}

// halt returns the error for a file whose records are in doubt.
func (s *fileSink) halt(cause string) error {
	return connect.Halt(fmt.Errorf("cannot append to %s: %s; put the right file back, or move it and "+
		"%s away to continue at the committed offsets in a new file (to write all records again, also "+
		"reset the offsets); then restart the connector", s.path, cause, journalPath(s.path)))
}
