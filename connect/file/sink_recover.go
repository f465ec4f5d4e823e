package file

import (
	"bytes"
	"context"
	"errors"
	"os"

	"odradek/connect/file/internal/logfile"
)

// recover completes the interrupted append e.
func (s *fileSink) recover(ctx context.Context, file *os.File, e entry) error {
	written, found, err := e.findIn(ctx, &logfile.Reader{File: file})
	if err != nil {
		return err
	} else if found && (e.Position > 0 || written > 0) {
		return s.complete(ctx, file, e, written)
	}
	journaled, err := s.journal.file.Stat()
	if err != nil {
		return err
	}
	rotated, err := s.findRotated(func(r *logfile.Reader, info os.FileInfo) bool {
		n, found, _ := e.findIn(ctx, r) // an unreadable file is not the copy
		// At position 0, only the time distinguishes the append from an earlier, equal one.
		found = found && (e.Position > 0 || n > 0 && !info.ModTime().Before(journaled.ModTime()))
		if found {
			e.text = e.text[bytes.LastIndexByte(e.text[:n], '\n')+1:]
		}
		return found
	})
	switch err = errors.Join(err, ctx.Err()); {
	case err != nil:
		return err
	case !rotated && !found:
		return s.halt("it was changed after an interrupted append, so it is unknown which records it has")
	case len(e.text) == 0:
		return s.complete(ctx, file, e, 0)
	}
	return s.append(ctx, file, e)
}

// findIn reports whether r is the file that e was appended to, and how much of the text it has.
func (e entry) findIn(ctx context.Context, r *logfile.Reader) (written int, found bool, err error) {
	if has, err := r.Has(ctx, e.File.End); !has {
		return 0, false, err
	}
	before := int(min(e.Position, 1)) // shows that the file reaches the position
	text, err := r.Read(ctx, make([]byte, before+len(e.text)), e.Position-int64(before))
	if err != nil || len(text) < before {
		return 0, false, err
	}
	return len(text) - before, bytes.HasPrefix(e.text, text[before:]), nil
}
