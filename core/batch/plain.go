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

// A few kilobytes may hold gigabytes of records. So whoever looks at compressed records does
// so through a window, which is all of them where they are few:
//
//	passed            window           source
//	|-----------------|==========|     what follows, still compressed
//	                  ^ here is the reader
//
// Memory is taken for bytes that have come out of a codec, never for a length that somebody
// claims, but for the window that a zstd frame asks for: zstdWindowMax at the most. A record
// that has to be in memory as a whole makes the window as long as itself.

const (
	// windowBytes is up to how many bytes all records of a batch are in memory at once.
	windowBytes = 4 << 20
	// sourceStep is how much is decompressed at a time behind that: it is looked at while it
	// is in the second cache.
	sourceStep = 128 << 10
	// recordHeadMax is the most that the length, the attributes and the deltas of a record
	// take, and the length of its key.
	recordHeadMax = 1 + binary.MaxVarintLen64 + 3*binary.MaxVarintLen32
)

// plain are the records of one batch without compression.
type plain struct {
	// window is what is in memory of those that were not passed.
	window []byte
	// source gives what follows; nil: nothing does.
	source io.Reader
	// memory is what the window lies in, if that may be written to.
	memory []byte
	// keeps is set if what was in the window has to stay as it is.
	keeps bool
	// passed are the bytes before the window, bytesMax the most that there may be in all.
	passed, bytesMax int64
	err              error
}

// open begins to read a batch's records, in the codecs' memory: nothing else may be done
// with that until the end. With keeps, what is read has memory of its own.
func (c *Codecs) open(b Batch, keeps bool, bytesMax int64) plain {
	p := plain{keeps: keeps, bytesMax: bytesMax, window: b.RecordBytes()}
	if b.Codec() == Uncompressed {
		return p
	}
	memory := &c.plain
	if keeps {
		memory = &c.kept
	}
	first := int(min(int64(c.windowMax()), bytesMax))
	p.window, p.err = c.decompress((*memory)[:0], b.Codec(), b.RecordBytes(), first)
	p.memory = p.window[:0]
	if *memory = p.memory; cap(p.memory) > plainKeptMax {
		*memory = nil
	}
	if errors.Is(p.err, ErrTooLarge) {
		p.source, p.err = c.goOn(b.Codec(), b.RecordBytes()), nil
		if b.Codec() == Snappy || b.Codec() == Zstd {
			p.window = p.window[:0] // these begin anew
		}
	}
	if keeps {
		// A codec's room must not stay with records that are kept.
		p.window, p.memory = bytes.Clone(p.window), nil
	}
	if p.err != nil {
		p.window, p.source = nil, nil
		p.err = fmt.Errorf("decompress %d bytes of %v: %w", len(b.RecordBytes()), b.Codec(), p.err)
	}
	return p
}

func (c *Codecs) windowMax() int { return cmp.Or(c.window, windowBytes) }

// goOn gives what follows the first windowBytes of gzip and LZ4, whose readers have stopped
// there, and all that comes out of the others, which were not begun.
func (c *Codecs) goOn(codec Codec, src []byte) io.Reader {
	switch codec {
	case Gzip:
		return c.gzipReader
	case LZ4:
		return c.lz4Reader
	case Snappy:
		return newSnappyReader(src)
	case Zstd:
		return streamZstd(src)
	}
	assert.Unreachable("only a started decompression is continued")
	return nil
}

// whole reports whether all that was not passed is in the window.
func (p *plain) whole() bool { return p.source == nil }

// more brings more into the window. It reports false at the end of the records, and where
// they can't be decompressed: see err.
func (p *plain) more() bool {
	if p.source == nil {
		return false
	}
	if len(p.window) == 0 && !p.keeps {
		p.window = p.memory[:0]
	}
	if cap(p.window)-len(p.window) < sourceStep {
		p.makeRoom()
	}
	end := len(p.window)
	for range emptyReadsMax {
		n, err := p.source.Read(p.window[end : end+sourceStep])
		p.window = p.window[:end+n]
		if p.passed+int64(len(p.window)) > p.bytesMax {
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

// emptyReadsMax is how often a codec may give nothing in a row.
const emptyReadsMax = 100

func (p *plain) fail(err error) { p.err, p.source, p.window = err, nil, nil }

// makeRoom gives the window room for sourceStep more bytes: in the memory that it has, if
// half of that is free and may be used again.
func (p *plain) makeRoom() {
	into := p.memory[:0]
	if p.keeps || cap(into) < 2*(len(p.window)+sourceStep) {
		into = make([]byte, 0, 2*(len(p.window)+sourceStep))
	}
	p.window = append(into, p.window...)
	p.memory = into
}

// have brings n bytes into the window; it reports false if there are not so many.
func (p *plain) have(n int) bool {
	for len(p.window) < n {
		if !p.more() {
			return false
		}
	}
	return true
}

// pass leaves the first n bytes of the window behind.
func (p *plain) pass(n int) {
	p.window = p.window[n:]
	p.passed += int64(n)
}

// copyTo writes the next n bytes to w, and passes them. ErrCorrupt: there are not so many.
func (p *plain) copyTo(w io.Writer, n int64) error {
	for n > 0 {
		if !p.have(1) {
			return errors.Join(p.err, ErrCorrupt)
		}
		some := int(min(n, int64(len(p.window))))
		if _, err := w.Write(p.window[:some]); err != nil {
			return err
		}
		p.pass(some)
		n -= int64(some)
	}
	return nil
}

// frame brings the next record into the window, and passes it: its body after the length.
func (p *plain) frame() ([]byte, error) {
	body, rest, err := recordFrame(p.window)
	if err != nil && p.source != nil {
		p.have(binary.MaxVarintLen32)
		if length, n := varint32(p.window); n > 0 && length > 0 {
			p.have(n + int(length))
		}
		body, rest, err = recordFrame(p.window)
	}
	if p.err != nil {
		return nil, p.err
	}
	if err == nil {
		p.pass(len(p.window) - len(rest))
	}
	return body, err
}

// shape reads the next record, however long it is, and passes it. A size of 0 means that
// it is none.
func (p *plain) shape() shape {
	s, _, _ := p.lengths()
	return s
}

// lengths is shape with the lengths of the record's key and value, -1 for null.
func (p *plain) lengths() (s shape, keyBytes, valueBytes int32) {
	c, ok := p.body()
	if !ok {
		return shape{}, 0, 0
	}
	s, keyBytes, valueBytes = readShape(&c)
	c.leave()
	return s, keyBytes, valueBytes
}

// body begins to read the next record behind its length; leave ends it.
func (p *plain) body() (c cursor, ok bool) {
	p.have(binary.MaxVarintLen32)
	length, n := varint32(p.window)
	if n == 0 || length < recordMin-1 {
		return cursor{}, false
	}
	p.pass(n)
	return cursor{from: p, rest: int64(length)}, true
}
