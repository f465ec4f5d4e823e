package batch

import (
	"io"

	"odradek/core/assert"
)

// packer makes the records of a batch out of plain bytes: few are gathered and compressed
// together, many on the way, so that no more than the result is in memory.
type packer struct {
	codecs *Codecs
	codec  Codec
	level  int
	// out has the header's room, then what came out; it is longer than bytesMax if that is
	// too much, and then not whole.
	out      appender
	bytesMax int
	// stream compresses on the way to out; nil: the bytes are gathered in codecs.chosen.
	stream io.WriteCloser
	// head is where copyRecord writes the beginning of a record.
	head [recordHeadMax]byte
}

// packer begins to write the records of a batch behind dst, which is a header's room. size
// is about how much will be written to it, and bytesMax the most that may come out with the
// header.
func (c *Codecs) packer(dst []byte, codec Codec, level int, size int64, bytesMax int) *packer {
	p := &c.packed
	*p = packer{codecs: c, codec: codec, level: level, out: appender{bytes: dst}, bytesMax: bytesMax}
	switch {
	case codec == Uncompressed:
		p.stream = &p.out
	case size > int64(c.windowMax()):
		p.stream = c.compressor(codec, level, &p.out)
	default:
		c.chosen = c.chosen[:0]
	}
	return p
}

// Write implements io.Writer. ErrTooLarge: no more than bytesMax may come out.
func (p *packer) Write(b []byte) (int, error) {
	if p.stream == nil {
		p.codecs.chosen = append(p.codecs.chosen, b...)
		return len(b), nil
	}
	_, err := p.stream.Write(b)
	assert.That(err == nil, "compressing in memory cannot fail")
	if len(p.out.bytes) > p.bytesMax {
		return 0, ErrTooLarge
	}
	return len(b), nil
}

// finish is what came out, with the header's room before it, or nil if that is too much.
func (p *packer) finish() []byte {
	if p.stream == nil {
		p.out.bytes = p.codecs.Compress(p.out.bytes, p.codec, p.level, p.codecs.chosen)
	} else {
		assert.That(p.stream.Close() == nil, "compressing in memory cannot fail")
	}
	if cap(p.codecs.chosen) > 2*plainKeptMax {
		p.codecs.chosen = nil
	}
	out := p.out.bytes
	p.out.bytes, p.stream = nil, nil
	if len(out) > p.bytesMax {
		return nil
	}
	return out
}

// compressor writes to out what is written to it, compressed.
func (c *Codecs) compressor(codec Codec, level int, out *appender) io.WriteCloser {
	switch codec {
	case Gzip:
		return c.gzipTo(out, level)
	case Snappy:
		return &snappyWriter{out: out}
	case LZ4:
		return c.lz4To(out, level)
	case Zstd:
		w := c.zstdEncoder(level)
		w.Reset(out)
		return w
	}
	assert.Unreachable("the compression codec is valid")
	return nil
}
