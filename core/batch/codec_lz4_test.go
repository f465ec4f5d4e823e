package batch

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"math/rand/v2"
	"testing"

	"odradek/core/kafka"
	"odradek/dev/testkit/suite"

	"github.com/pierrec/lz4/v4"
)

// A content checksum is the XXH32 of the content, so the library's writer is the reference.
func TestXXH32(t *testing.T) {
	content := make([]byte, 100)
	_, _ = rand.NewChaCha8([32]byte{}).Read(content)
	for size := range len(content) {
		frame := lz4Frame(content[:size])
		got, want := xxh32(content[:size]), binary.LittleEndian.Uint32(frame[len(frame)-4:])
		if got != want {
			t.Errorf("%d bytes: got %08x, want %08x", size, got, want)
		}
	}
}

// Produce accepts a wrong content checksum, so every reader of a stored batch must ignore it too.
func TestWrongContentChecksumIsReadable(t *testing.T) {
	want := long(Uncompressed, 10, 100_000, 10).Build()
	frame := lz4Frame(want.RecordBytes(), lz4.BlockSizeOption(lz4.Block64Kb))
	frame[len(frame)-1] ^= 1
	b := packedAs(want, LZ4, frame)
	sameRecords(t, "lz4", b, want)
	sameOutlines(t, "lz4", b, want)
	for _, window := range []int{1000, allAtOnce} {
		codecs := &Codecs{window: window}
		r := rules(func(r *Rules) { r.Codecs = codecs })
		if v := Validate(bytes.Clone(b), r); v.Error != kafka.None {
			t.Errorf("window %d: Validate returns %v", window, v.Error)
		}
		offset, _, err := b.Find(codecs, func(kafka.Offset, kafka.Timestamp) bool { return false })
		if offset != kafka.NoOffset || err != nil {
			t.Errorf("window %d: Find returns %d, %v", window, offset, err)
		}
		records := codecs.open(b, false, DefaultDecompressedMax)
		suite.NoError(t, records.copyTo(io.Discard, int64(len(want.RecordBytes()))))
		if records.ensure(1) || records.err != nil {
			t.Errorf("window %d: the records end with %v", window, records.err)
		}
	}
}

// A shard reuses its buffer for every batch that fits the window, and for one that overflows it.
func TestValidationReusesItsBuffer(t *testing.T) {
	for codec := Gzip; codec <= Zstd; codec++ {
		for _, size := range []int{3 << 20, manyBytes} {
			b := long(codec, size).Build()
			r := rules(func(r *Rules) { r.AtOnce = true })
			v := Validate(b, r)
			if v.Error != kafka.None || v.Deferred != (size > windowBytes) || r.Codecs.plain == nil {
				t.Errorf("%v of %d bytes: %v, deferred %v, buffer of %d bytes",
					codec, size, v.Error, v.Deferred, cap(r.Codecs.plain))
			}
		}
	}
}

// Except for the content checksum, a frame has the same result as with the library's reader.
func FuzzLZ4LikeTheLibrary(f *testing.F) {
	line := []byte("a line of a log\n")
	for _, plain := range [][]byte{nil, line, bytes.Repeat(line, 9), bytes.Repeat(line, 5000)} {
		f.Add(Compress(LZ4, DefaultLevel, plain))
		f.Add(lz4Frame(plain))
		f.Add(lz4Frame(plain, lz4.BlockChecksumOption(true)))
		f.Add(lz4Frame(plain, lz4.SizeOption(uint64(len(plain))), lz4.ChecksumOption(false)))
	}
	const limit = 1 << 30
	f.Fuzz(func(t *testing.T, frame []byte) {
		want, wantErr := io.ReadAll(lz4.NewReader(bytes.NewReader(frame)))
		if errors.Is(wantErr, lz4.ErrInvalidFrameChecksum) {
			r, isStandard := parseLZ4(frame)
			if isStandard && (r.contentSize == 0 || r.contentSize == uint64(len(want))) {
				wantErr = nil
			}
		}
		check := func(got []byte, err error) {
			if (err == nil) != (wantErr == nil) || (err == nil && !bytes.Equal(got, want)) {
				t.Fatalf("got %d bytes, %v; want %d bytes, %v", len(got), err, len(want), wantErr)
			}
		}
		check(Decompress(LZ4, frame, limit))
		check(io.ReadAll(streamLZ4(frame)))
	})
}
