package tail

import (
	"bufio"
	"bytes"
	"compress/bzip2"
	"compress/gzip"
	"context"
	"errors"
	"io"
	"math"
	"os"
	"slices"
)

var errArchive = errors.New("unsupported compression; only gzip and bzip2 are read")

// unsupportedMagic lists the magic numbers of zstd, xz, lz4, zip, 7z and compress files.
var unsupportedMagic = []string{
	"\x28\xb5\x2f\xfd", "\xfd7zXZ\x00", "\x04\x22\x4d\x18", "PK\x03\x04", "7z\xbc\xaf", "\x1f\x9d"}

// content reads the uncompressed bytes of a file.
type content struct {
	file *os.File
	// decompress is nil for a plain file.
	decompress func(io.Reader) (io.Reader, error)

	stream io.Reader
	window []byte // the bytes last read from stream
	start  int64  // the offset of window in the uncompressed content
	err    error  // the error that ended stream
}

func newContent(file *os.File) (*content, error) {
	c := &content{file: file}
	magic, err := c.read(context.Background(), make([]byte, 10), 0)
	switch {
	case err != nil:
		return nil, err
	case bytes.HasPrefix(magic, []byte("\x1f\x8b")):
		c.decompress = func(r io.Reader) (io.Reader, error) { return gzip.NewReader(r) }
	case bytes.HasPrefix(magic, []byte("BZh")) &&
		(bytes.HasSuffix(magic, []byte("1AY&SY")) || bytes.HasSuffix(magic, []byte("\x17rE8P\x90"))):
		c.decompress = func(r io.Reader) (io.Reader, error) { return bzip2.NewReader(r), nil }
	case slices.ContainsFunc(unsupportedMagic, func(prefix string) bool {
		return bytes.HasPrefix(magic, []byte(prefix))
	}):
		return nil, errArchive
	}
	return c, nil
}

func (c *content) compressed() bool { return c.decompress != nil }

// read fills buffer from position, and returns less at the end of the content. If a compressed
// file is incomplete or corrupt, its content ends there and c.err is the reason.
func (c *content) read(ctx context.Context, buffer []byte, position int64) ([]byte, error) {
	if !c.compressed() {
		n, err := c.file.ReadAt(buffer, position)
		if err == io.EOF {
			err = nil
		}
		return buffer[:n], err
	}
	if c.stream == nil || position < c.start {
		c.window, c.start = nil, 0
		c.stream, c.err = c.decompress(bufio.NewReader(io.NewSectionReader(c.file, 0, math.MaxInt64)))
	}
	for ctx.Err() == nil {
		skip := min(position-c.start, int64(len(c.window)))
		c.window, c.start = slices.Delete(c.window, 0, int(skip)), c.start+skip
		if _, failed := errors.AsType[*os.PathError](c.err); failed {
			return nil, c.err
		}
		if c.err != nil || len(c.window) >= len(buffer) {
			return buffer[:copy(buffer, c.window)], nil
		}
		var n int
		c.window = slices.Grow(c.window, 32<<10)
		n, c.err = c.stream.Read(c.window[len(c.window):cap(c.window)])
		c.window = c.window[:len(c.window)+n]
	}
	return nil, ctx.Err()
}

func (c *content) close() { _ = c.file.Close() } // nothing was written
