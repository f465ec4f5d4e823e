package batch

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"odradek/core/assert"
)

// A few compressed kilobytes can expand to gigabytes, so compressed records are read through a
// sliding window. A small batch fits in the window entirely.
//	consumed          window           source
//	|-----------------|==========|     the rest, still compressed
//	                  ^ read position
//
// Memory is allocated for bytes that a codec has produced, never for a declared length. The
// exception is a zstd frame's own window, up to zstdWindowMax. Decoding a whole record grows the
// window to the size of that record.

const (
	// windowBytes is the largest decompressed size for which a batch is decompressed all at once.
	// Validating it in steps that stay in the CPU cache was 5 to 20% slower.
	windowBytes = 4 << 20
	// sourceStep is the number of bytes decompressed at a time for a batch larger than windowBytes. It
	// fits in the L2 cache.
	sourceStep = 128 << 10
	// recordHeadMax is the maximum size of a record's length, attributes, deltas and key length.
	recordHeadMax = 1 + binary.MaxVarintLen64 + 3*binary.MaxVarintLen32
)

// plain reads the uncompressed record bytes of one batch.
type plain struct {
	// window holds the bytes that are in memory and not yet consumed.
	window []byte
	// source supplies the bytes after the window. It is nil if there are none.
	source io.Reader
	// memory is the buffer that backs window. It is nil if that buffer must not be reused.
	memory []byte
	// retain is set if the caller keeps consumed bytes, so they must not be overwritten.
	retain bool
	// consumed counts the bytes before the window. bytesMax limits the total.
	consumed, bytesMax int64
	err                error
}

// open returns a reader of b's records. It uses c's buffers, so c must not be used for anything
// else until the reader is done. If retain is set, the bytes read stay valid afterwards.
func (c *Codecs) open(b Batch, retain bool, bytesMax int64) plain {
	p := plain{retain: retain, bytesMax: bytesMax, window: b.RecordBytes()}
	if b.Codec() == Uncompressed {
		return p
	}
	memory := &c.plain
	if retain {
		memory = &c.kept
	}
	first := int(min(int64(c.windowMax()), bytesMax))
	p.window, p.err = c.decompress((*memory)[:0], b.Codec(), b.RecordBytes(), first)
	p.memory = p.window[:0]
	if *memory = p.memory; cap(p.memory) > plainKeptMax {
		*memory = nil
	}
	if errors.Is(p.err, ErrTooLarge) {
		p.source, p.err = c.resume(b.Codec(), b.RecordBytes()), nil
		if b.Codec() != Gzip {
			p.window = p.window[:0] // discard the output so far: resume restarts this codec
		}
	}
	if retain {
		// Retained records must not alias the reusable buffer.
		p.window, p.memory = bytes.Clone(p.window), nil
	}
	if p.err != nil {
		p.window, p.source = nil, nil
		p.err = fmt.Errorf("decompress %d bytes of %v: %w", len(b.RecordBytes()), b.Codec(), p.err)
	}
	return p
}

func (c *Codecs) windowMax() int { return cmp.Or(c.window, windowBytes) }

// resume returns a streaming reader for a batch that overflowed the window. The gzip reader
// continues where it stopped; the other codecs restart from the beginning.
func (c *Codecs) resume(codec Codec, src []byte) io.Reader {
	switch codec {
	case Gzip:
		return c.gzipReader
	case LZ4:
		return streamLZ4(src)
	case Snappy:
		return newSnappyReader(c.snappyDecoder(), src)
	case Zstd:
		return streamZstd(src)
	}
	assert.Unreachable("only a started decompression is continued")
	return nil
}

// whole reports whether all remaining bytes are in the window.
func (p *plain) whole() bool { return p.source == nil }

// fill reads more bytes into the window. It returns false at the end of the records, or if
// decompression fails, which sets p.err.
func (p *plain) fill() bool {
	if p.source == nil {
		return false
	}
	if len(p.window) == 0 && !p.retain {
		p.window = p.memory[:0]
	}
	if cap(p.window)-len(p.window) < sourceStep {
		p.growWindow()
	}
	end := len(p.window)
	for range emptyReadsMax {
		n, err := p.source.Read(p.window[end : end+sourceStep])
		p.window = p.window[:end+n]
		if p.consumed+int64(len(p.window)) > p.bytesMax {
			p.fail(ErrTooLarge)
			return false
		}
		if err == io.EOF {
			p.source = nil
			return n > 0
		}
		if err != nil {
			p.fail(fmt.Errorf("%w: %w", ErrCorrupt, err))
			return false
		}
		if n > 0 {
			return true
		}
	}
	p.fail(fmt.Errorf("%w: %w", ErrCorrupt, io.ErrNoProgress))
	return false
}

// emptyReadsMax limits consecutive reads that return no data.
const emptyReadsMax = 100

func (p *plain) fail(err error) { p.err, p.source, p.window = err, nil, nil }

// growWindow makes space for sourceStep more bytes after the window. It moves the window to the
// start of p.memory, or to a new buffer if p.retain is set or p.memory would be more than half
// full.
func (p *plain) growWindow() {
	into := p.memory[:0]
	if p.retain || cap(into) < 2*(len(p.window)+sourceStep) {
		into = make([]byte, 0, 2*(len(p.window)+sourceStep))
	}
	p.window = append(into, p.window...)
	p.memory = into
}

// ensure fills the window to at least n bytes, and reports whether it succeeded.
func (p *plain) ensure(n int) bool {
	for len(p.window) < n {
		if !p.fill() {
			return false
		}
	}
	return true
}

// consume drops the first n bytes of the window.
func (p *plain) consume(n int) {
	p.window = p.window[n:]
	p.consumed += int64(n)
}

// copyTo consumes n bytes and writes them to w. It returns ErrCorrupt if fewer remain.
func (p *plain) copyTo(w io.Writer, n int64) error {
	for n > 0 {
		if !p.ensure(1) {
			return errors.Join(p.err, ErrCorrupt)
		}
		chunk := int(min(n, int64(len(p.window))))
		if _, err := w.Write(p.window[:chunk]); err != nil {
			return err
		}
		p.consume(chunk)
		n -= int64(chunk)
	}
	return nil
}

// frame consumes the next record and returns its body, without the length prefix.
func (p *plain) frame() ([]byte, error) {
	body, rest, err := recordFrame(p.window)
	if err != nil && p.source != nil {
		p.ensure(binary.MaxVarintLen32)
		if length, n := varint32(p.window); n > 0 && length > 0 {
			p.ensure(n + int(length))
		}
		body, rest, err = recordFrame(p.window)
	}
	if p.err != nil {
		return nil, p.err
	}
	if err == nil {
		p.consume(len(p.window) - len(rest))
	}
	return body, err
}

// shape consumes the next record, of any length, and returns the fields that a scan needs. The
// result's size is 0 if the record is malformed.
func (p *plain) shape() shape {
	s, _, _ := p.lengths()
	return s
}

// nextShape is like shape, but returns an error for a malformed record.
func (p *plain) nextShape() (shape, error) {
	if s := fastShape(p.window); s.size != 0 {
		p.consume(s.size)
		return s, nil
	}
	if s := p.shape(); s.size != 0 {
		return s, nil
	}
	return shape{}, p.recordError()
}

// recordError returns the reason why a record could not be read.
func (p *plain) recordError() error {
	return cmp.Or(p.err, fmt.Errorf("%w: %w at %d", ErrCorrupt, errRecord, p.consumed))
}

// lengths is like shape, but also returns the key and value lengths, -1 for null.
func (p *plain) lengths() (s shape, keyBytes, valueBytes int32) {
	c, ok := p.body()
	if !ok {
		return shape{}, 0, 0
	}
	s, keyBytes, valueBytes = readShape(&c)
	c.commit()
	return s, keyBytes, valueBytes
}

// body consumes the next record's length and returns a cursor over its body. The caller must call
// cursor.commit when done.
func (p *plain) body() (c cursor, ok bool) {
	p.ensure(binary.MaxVarintLen32)
	length, n := varint32(p.window)
	if n == 0 || length < recordMin-1 {
		return cursor{}, false
	}
	p.consume(n)
	return cursor{from: p, rest: int64(length)}, true
}
