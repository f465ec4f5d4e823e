package batch

import (
	"bytes"
	"encoding/binary"
	"slices"
	"testing"

	"odradek/core/kafka"
	"odradek/dev/testkit/suite"

	"github.com/pierrec/lz4/v4"
)

// lz4Frame compresses plain with the library's options.
func lz4Frame(plain []byte, options ...lz4.Option) []byte {
	var out bytes.Buffer
	w := lz4.NewWriter(&out)
	_ = w.Apply(options...)
	_, _ = w.Write(plain)
	_ = w.Close()
	return out.Bytes()
}

// packedAs returns the batch with other compressed records.
func packedAs(b Batch, codec Codec, packed ...[]byte) Batch {
	return assemble(b.header(), slices.Concat(b[:HeaderSize], slices.Concat(packed...))).as(codec)
}

// s2Block compresses a short input with a run of nine "a". S2 uses offset 0 to repeat an offset.
func s2Block(plain []byte) []byte {
	literal := func(b []byte) []byte { return append([]byte{byte(len(b)-1) << 2}, b...) }
	copyFour := func(offset byte) []byte { return []byte{1, offset} }
	run := bytes.IndexByte(plain, 'a')
	return slices.Concat([]byte{byte(len(plain))}, literal(plain[:run+1]), copyFour(1), copyFour(0),
		literal(plain[run+9:]))
}

// extensionCases are batches that our decoders can read, and Kafka's cannot.
func extensionCases() []validateCase {
	builder := NewBuilder()
	builder.Append(casesNow, nil, []byte("aaaaaaaaa"))
	builder.Append(casesNow, nil, []byte("b"))
	b := builder.Build()
	plain := b.RecordBytes()
	linked := Compress(LZ4, DefaultLevel, plain)
	copy(linked[4:], "\x40\x40\xc0") // the flags, the block size and their checksum
	skippable := binary.LittleEndian.AppendUint64(nil, 0x184d2a50)
	return []validateCase{
		newCase("S2 as an extension", packedAs(b, Snappy, s2Block(plain))),
		newCase("linked LZ4 blocks as an extension", packedAs(b, LZ4, linked)),
		newCase("two LZ4 frames as an extension",
			packedAs(b, LZ4, lz4Frame(plain[:10]), lz4Frame(plain[10:]))),
		newCase("skippable LZ4 frame as an extension", packedAs(b, LZ4, skippable, lz4Frame(plain))),
		newCase("legacy LZ4 frame as an extension",
			packedAs(b, LZ4, lz4Frame(plain, lz4.LegacyOption(true)))),
	}
}

// lz4OptionCases are frames with the options that Kafka supports, intact or with one wrong field.
func lz4OptionCases() []validateCase {
	b := three(Uncompressed).Build()
	with := func(options ...lz4.Option) Batch {
		return packedAs(b, LZ4, lz4Frame(b.RecordBytes(), options...))
	}
	// flipped changes one byte of the frame. A negative position counts from its end.
	flipped := func(at int, options ...lz4.Option) Batch {
		frame := lz4Frame(b.RecordBytes(), options...)
		frame[(at+len(frame))%len(frame)] ^= 1
		return packedAs(b, LZ4, frame)
	}
	oversized := lz4Frame(b.RecordBytes(), lz4.SizeOption(uint64(len(b.RecordBytes()))))
	oversized[8]++
	oversized[14] = byte(xxh32(oversized[4:14]) >> 8)
	return []validateCase{
		newCase("lz4 with a content checksum", with()),
		newCase("lz4 with block checksums", with(lz4.BlockChecksumOption(true))),
		newCase("lz4 with a content size", with(lz4.SizeOption(uint64(len(b.RecordBytes()))))),
		newCase("lz4 with a wrong content checksum", flipped(-1)),
		newCase("lz4 with a wrong content checksum kept as gzip", flipped(-1), withCompression(Gzip)),
		newCase("lz4 with a wrong header checksum", flipped(6)),
		newCase("lz4 with a wrong block checksum", flipped(-9, lz4.BlockChecksumOption(true))),
		newCase("lz4 with a wrong content size", packedAs(b, LZ4, oversized)),
	}
}

// An earlier version may have stored such a batch.
func TestExtensionsAreRejectedButReadable(t *testing.T) {
	for _, q := range extensionCases() {
		for _, window := range []int{0, 8} {
			q.rules.Codecs.window = window
			if v := Validate(q.bytes, q.rules); v.Error != kafka.ErrInvalidRecord {
				t.Errorf("%s, window %d: Validate returns %v", q.name, window, v.Error)
			}
			records := q.rules.Codecs.open(q.bytes, false, DefaultDecompressedMax)
			for range Batch(q.bytes).RecordCount() {
				_, err := records.frame()
				suite.NoError(t, err)
			}
		}
	}
}
