package batch

import (
	"bytes"
	"fmt"
	"io"

	"odradek/core/assert"

	"github.com/klauspost/compress/gzip"
)

// readStep is the number of bytes by which readBounded first grows its buffer. The buffer then
// doubles as data arrives, up to maxBytes+readStep, so a size declared in a header never determines
// an allocation.
const readStep = 16 << 10

// readBounded reads r to the end and appends the data to dst. It returns ErrTooLarge once it has
// read more than maxBytes.
func readBounded(dst []byte, r io.Reader, maxBytes int) ([]byte, error) {
	start := len(dst)
	for {
		if cap(dst)-len(dst) == 0 {
			growth := min(len(dst)+readStep, maxBytes-(len(dst)-start)+readStep)
			grown := make([]byte, len(dst), len(dst)+growth)
			copy(grown, dst)
			dst = grown
		}
		n, err := r.Read(dst[len(dst):cap(dst)])
		dst = dst[:len(dst)+n]
		if len(dst)-start > maxBytes {
			return dst, ErrTooLarge
		}
		if err == io.EOF {
			return dst, nil
		}
		if err != nil {
			return dst, fmt.Errorf("%w: %w", ErrCorrupt, err)
		}
	}
}

// appender is an io.WriteCloser that appends to a slice.
type appender struct{ bytes []byte }

// Write appends p. It cannot fail.
func (a *appender) Write(p []byte) (int, error) {
	a.bytes = append(a.bytes, p...)
	return len(p), nil
}

// Close implements io.Closer.
func (a *appender) Close() error { return nil }

// gzipLevel maps Kafka's levels, -1 for the default and 1 to 9, to the library's.
func gzipLevel(level int) int {
	if level == DefaultLevel || level == gzip.DefaultCompression {
		return gzip.DefaultCompression
	}
	return min(max(level, gzip.BestSpeed), gzip.BestCompression)
}

// compressGzip writes one gzip member, as Java's GZIPOutputStream does.
func (c *Codecs) compressGzip(dst []byte, level int, src []byte) []byte {
	out := &appender{dst}
	w := c.gzipTo(out, level)
	_, err := w.Write(src)
	assert.That(err == nil, "writing gzip to memory cannot fail")
	assert.That(w.Close() == nil, "closing gzip in memory cannot fail")
	return out.bytes
}

// gzipTo returns the cached writer for level, reset to write a new member to out.
func (c *Codecs) gzipTo(out *appender, level int) *gzip.Writer {
	level = gzipLevel(level)
	cached := &c.gzipWriters[max(level, 0)]
	if *cached == nil {
		writer, err := gzip.NewWriterLevel(out, level)
		assert.That(err == nil, "the gzip level is valid")
		*cached = writer
	} else {
		(*cached).Reset(out)
	}
	return *cached
}

// decompressGzip reads one or more concatenated gzip members.
func (c *Codecs) decompressGzip(dst, src []byte, maxBytes int) ([]byte, error) {
	c.gzipInput = *bytes.NewBuffer(src)
	if c.gzipReader == nil {
		c.gzipReader = new(gzip.Reader)
	}
	if err := c.gzipReader.Reset(&c.gzipInput); err != nil {
		return dst, fmt.Errorf("%w: %w", ErrCorrupt, err)
	}
	return readBounded(dst, c.gzipReader, maxBytes)
}
