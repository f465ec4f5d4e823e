package tail

import (
	"errors"
	"io"
	"time"

	"odradek/connect/file/internal/logfile"
)

// sampleBytes is how much of a file's start is compared without reading it again.
const sampleBytes = 4 << 10

// file is what a plan knows about a file that may belong to its log.
type file struct {
	entry
	logfile.Name
	member   bool    // found by its name
	certain  bool    // the name cannot be that of another log
	previous *cursor // had the same inode

	// These are set by probe. The end of an archive is that of its sample.
	probed     bool
	err        error
	sample     []byte
	end        logfile.Mark
	compressed bool
	encoding   logfile.Encoding
	born       int64 // see birthTime

	copyOf    *file
	resembles *file // starts with all of this file, which may still be a generation
	cursor    *cursor
	known     bool          // cursor belongs to the log already
	seek      *logfile.Mark // a new position for cursor
}

// isUnchanged reports whether the last scan saw f as it is, possibly under another name.
func (f *file) isUnchanged() bool {
	c := f.previous
	return c != nil && c.seen == entry{c.path, f.id, f.size, f.modified}
}

// hasInodeOf excludes the reuse of an archive's inode for a plain file, and the reverse.
func (f *file) hasInodeOf(c *cursor) bool { return f.previous == c && f.Archive == c.isArchive() }

func (s *scan) age(f *file) time.Duration { return s.start.Sub(time.Unix(0, f.modified)).Abs() }

// inspect applies a test to the content of e.
func (s *scan) inspect(e entry, test func(*logfile.Reader) (bool, error)) (bool, error) {
	r, err := s.open(e)
	if err != nil {
		return false, err
	}
	defer r.Close()
	passed, err := test(r)
	return passed && err == nil, err
}

// test is like inspect. It records an error in f or, if it is not the file's fault, in the plan.
func (p *plan) test(f *file, test func(*logfile.Reader) (bool, error)) bool {
	if f.err != nil || p.err != nil {
		return false
	}
	passed, err := p.inspect(f.entry, test)
	if errors.Is(err, errReplaced) || isExhausted(err) || p.ctx.Err() != nil {
		p.abort(err)
	} else {
		f.err = err
	}
	return passed
}

// probe reads the start and the end of f, and reports whether it is readable.
func (p *plan) probe(f *file) bool {
	if !f.probed {
		f.probed = p.test(f, func(r *logfile.Reader) (bool, error) { return true, p.measure(f, r) })
	}
	return f.probed && f.err == nil
}

func (s *scan) measure(f *file, r *logfile.Reader) (err error) {
	if f.sample, err = r.Read(s.ctx, make([]byte, sampleBytes), 0); err != nil {
		return err
	}
	f.compressed, f.encoding = r.Compressed(), logfile.DetectEncoding(f.sample, s.Encoding)
	f.born = birthTime(r.File)
	c := f.previous
	switch {
	case f.compressed:
		f.end = logfile.MarkAfter(0, f.sample)
		if f.end.Position == 0 && r.Incomplete() && s.age(f) >= settleTime {
			return errIncomplete
		}
		return nil
	case f.size < logfile.MagicBytes && (f.Archive || string(f.sample) == "\x1f"):
	case f.isUnchanged() && c.failure == nil && !c.unlinked:
		f.end = c.end
	default:
		err = s.findEnd(f, r)
	}
	// The sample must be from the same state of the file as the end.
	length := min(f.end.Position, sampleBytes)
	if err == nil {
		f.sample, err = r.Read(s.ctx, f.sample[:length], 0)
	}
	if err == io.EOF || err == nil && int64(len(f.sample)) < length {
		return errReplaced
	}
	return err
}

func (s *scan) findEnd(f *file, r *logfile.Reader) (err error) {
	// Avoid searching all of the preallocated space each time that it gets a line.
	if c := f.previous; c != nil && c.padded && c.seen.size == f.size {
		f.end, err = r.EndAfter(s.ctx, c.end, f.encoding.Width())
		if err != nil || f.end != c.end {
			return err
		}
	}
	f.end, err = r.End(s.ctx, f.size, f.encoding.Width())
	return err
}

// trueEnd returns the end of a probed file, for which an archive must be decompressed.
func (p *plan) trueEnd(f *file) logfile.Mark {
	if !f.compressed {
		return f.end
	}
	end, cached := p.archiveEnds[f.entry]
	if !cached && p.test(f, func(r *logfile.Reader) (_ bool, err error) {
		end, err = r.EndAfter(p.ctx, logfile.Mark{}, f.encoding.Width())
		return true, err
	}) {
		if len(p.archiveEnds) >= maxFiles {
			clear(p.archiveEnds)
		}
		p.archiveEnds[f.entry] = end
	}
	return end
}

func (p *plan) has(f *file, marks ...logfile.Mark) bool {
	return p.test(f, func(r *logfile.Reader) (bool, error) { return r.Has(p.ctx, marks...) })
}

// holds reports whether f has all that c has seen.
func (p *plan) holds(f *file, c *cursor) bool {
	if !p.probe(f) || c.sharedOpening(f.sample) == 0 {
		return false
	}
	if f.compressed && f.size == c.archiveSize && f.modified == c.modified {
		return true // avoids decompressing every finished file at startup
	}
	return f.compressed && p.trueEnd(f) == c.end && f.err == nil || p.has(f, c.sent, c.end)
}
