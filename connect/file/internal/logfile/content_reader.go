package logfile

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
)

// ErrCorrupt is wrapped by the error for an archive that cannot be decompressed.
var ErrCorrupt = errors.New("corrupt or unsupported archive")

// Reader reads the uncompressed bytes of a file. Reading an archive backwards restarts it. A Reader
// that has only File set treats it as plain.
type Reader struct {
	File   *os.File
	decode decoder

	stream io.Reader
	window []byte // the bytes last read from stream
	start  int64  // the position of window in the uncompressed content
	err    error  // the error that ended stream
}

// NewReader detects the format of file by its first bytes.
func NewReader(file *os.File) (*Reader, error) {
	r := &Reader{File: file}
	magic, err := r.Read(context.Background(), make([]byte, MagicBytes), 0)
	r.decode = detectArchive(string(magic))
	return r, err
}

// Compressed reports whether the file is an archive.
func (r *Reader) Compressed() bool { return r.decode != nil }

// Incomplete reports whether reading has reached the premature end of an archive.
func (r *Reader) Incomplete() bool { return errors.Is(r.err, io.ErrUnexpectedEOF) }

// Read fills buffer from position, and returns less at the end of the content.
func (r *Reader) Read(ctx context.Context, buffer []byte, position int64) ([]byte, error) {
	if !r.Compressed() {
		n, err := r.File.ReadAt(buffer, position)
		if err == io.EOF {
			err = nil
		}
		return buffer[:n], err
	}
	if r.stream == nil || position < r.start {
		info, err := r.File.Stat()
		if err != nil {
			return nil, err
		}
		r.window, r.start = nil, 0
		if r.stream, r.err = r.decode(io.NewSectionReader(r.File, 0, info.Size())); r.err == io.EOF {
			r.err = io.ErrUnexpectedEOF
		}
	}
	for ctx.Err() == nil {
		skip := min(position-r.start, int64(len(r.window)))
		r.window, r.start = slices.Delete(r.window, 0, int(skip)), r.start+skip
		if len(r.window) >= len(buffer) || r.err == io.EOF || r.Incomplete() {
			return buffer[:copy(buffer, r.window)], nil
		}
		if _, failed := errors.AsType[*os.PathError](r.err); failed {
			return nil, r.err
		} else if r.err != nil {
			return nil, fmt.Errorf("%w: %w", ErrCorrupt, r.err)
		}
		var n int
		r.window = slices.Grow(r.window, 32<<10)
		n, r.err = r.stream.Read(r.window[len(r.window):cap(r.window)])
		r.window = r.window[:len(r.window)+n]
	}
	return nil, ctx.Err()
}

// Close closes the file.
func (r *Reader) Close() { _ = r.File.Close() } // nothing was written
