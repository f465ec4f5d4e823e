package batch

import (
	"io"

	"odradek/core/assert"
)

// packer compresses the records of a new batch. It buffers a small input and compresses it in one
// call. It streams a large input, so that only the output is held in memory.
type packer struct {
	codecs *Codecs
	codec  Codec
	level  int
	// out holds space for the batch header, then the compressed records. Once its length exceeds
	// bytesMax, Write fails and the output is incomplete.
	out      appender
	bytesMax int
	// stream compresses into out. If it is nil, the input is buffered in codecs.pending.
	stream io.WriteCloser
	// head is copyRecord's scratch space for the start of a record.
	head [recordHeadMax]byte
}

// packer returns a packer that appends to dst, which holds space for the header. size estimates the
// input size, and bytesMax limits the output, including the header.
func (c *Codecs) packer(dst []byte, codec Codec, level int, size int64, bytesMax int) *packer {
	p := &c.packed
	*p = packer{codecs: c, codec: codec, level: level, out: appender{bytes: dst}, bytesMax: bytesMax}
	switch {
	case codec == Uncompressed:
		p.stream = &p.out
	case size > int64(c.windowMax()):
		p.stream = c.compressor(codec, level, &p.out)
	default:
		c.pending = c.pending[:0]
	}
	return p
}

// Write implements io.Writer. It returns ErrTooLarge once the output exceeds bytesMax.
func (p *packer) Write(b []byte) (int, error) {
	if p.stream == nil {
		p.codecs.pending = append(p.codecs.pending, b...)
		return len(b), nil
	}
	_, err := p.stream.Write(b)
	assert.That(err == nil, "compressing in memory cannot fail")
	if len(p.out.bytes) > p.bytesMax {
		return 0, ErrTooLarge
	}
	return len(b), nil
}

// finish returns the header space followed by the output, or nil if they exceed bytesMax.
func (p *packer) finish() []byte {
	if p.stream == nil {
		p.out.bytes = p.codecs.Compress(p.out.bytes, p.codec, p.level, p.codecs.pending)
	} else {
		assert.That(p.stream.Close() == nil, "compressing in memory cannot fail")
	}
	if cap(p.codecs.pending) > 2*plainKeptMax {
		p.codecs.pending = nil
	}
	out := p.out.bytes
	p.out.bytes, p.stream = nil, nil
	if len(out) > p.bytesMax {
		return nil
	}
	return out
}

// compressor returns a writer that compresses into out.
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
