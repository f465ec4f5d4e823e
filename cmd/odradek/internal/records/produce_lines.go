package records

import (
	"bytes"
	"errors"
	"fmt"
	"io"

	"odradek/core/base/units"
)

const (
	// chunkBytes is the read size. Lines are slices of a chunk, which is never reused, so they need no
	// copy.
	chunkBytes = 256 << 10
	// lineBytesMax limits the line length to the default socket.request.max.bytes.
	lineBytesMax = 100 << 20
)

// lineReader splits a stream at a delimiter and preserves all other bytes. An unterminated last
// line is returned; a trailing delimiter does not add an empty line.
type lineReader struct {
	in        io.Reader
	delimiter []byte
	max       int

	chunk []byte
	// chunk[start:end] is buffered but not yet returned; chunk[start:searched] contains no delimiter.
	start, searched, end int

	lines int64 // number of lines returned
	err   error // the read error or io.EOF
	// unterminated is set once a last line without a delimiter has been returned.
	unterminated bool
}

func newLineReader(in io.Reader, delimiter string) *lineReader {
	return &lineReader{in: in, delimiter: []byte(delimiter), max: lineBytesMax}
}

// next returns the next line, or io.EOF. The slice remains valid after later calls.
func (r *lineReader) next() ([]byte, error) {
	for {
		if i := bytes.Index(r.chunk[r.searched:r.end], r.delimiter); i >= 0 {
			line := r.chunk[r.start : r.searched+i : r.searched+i]
			r.start = r.searched + i + len(r.delimiter)
			r.searched = r.start
			r.lines++
			return line, nil
		}
		r.searched = max(r.start, r.end-len(r.delimiter)+1)
		if r.err != nil {
			return r.rest()
		}
		if r.end-r.start > r.max {
			return nil, fmt.Errorf("line %d is longer than %s", r.lines+1, units.ByteSize(r.max))
		}
		r.fill()
	}
}

// rest returns the unterminated last line, if any, and then the stream's error.
func (r *lineReader) rest() ([]byte, error) {
	if r.start == r.end || !errors.Is(r.err, io.EOF) {
		return nil, r.err
	}
	line := r.chunk[r.start:r.end:r.end]
	r.start, r.searched, r.unterminated = r.end, r.end, true
	r.lines++
	return line, nil
}

// fill reads more input, allocating a new chunk if the current one is full.
func (r *lineReader) fill() {
	if r.end == len(r.chunk) {
		left := r.chunk[r.start:r.end]
		chunk := make([]byte, max(chunkBytes, 2*len(left)))
		copy(chunk, left)
		r.searched -= r.start
		r.chunk, r.start, r.end = chunk, 0, len(left)
	}
	var n int
	n, r.err = r.in.Read(r.chunk[r.end:])
	r.end += n
}
