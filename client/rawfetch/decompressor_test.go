package rawfetch

import (
	"bytes"
	"runtime"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/core/batch"
)

func TestDecompressorIgnoresOnlyTheContentChecksum(t *testing.T) {
	const (
		header        = "\x04\x22\x4d\x18\x64\x40\xa7" // announces a content checksum
		wrongHeader   = "\x04\x22\x4d\x18\x64\x40\xa6"
		blocks        = "\x05\x00\x00\x80hello\x00\x00\x00\x00"
		wrongChecksum = "\x01\x02\x03\x04"
	)
	frame := []byte(header + blocks + wrongChecksum)
	if _, err := kgo.DefaultDecompressor().Decompress(frame, kgo.CodecLz4); err == nil {
		t.Error("kgo ignores the content checksum, so Decompressor is no longer needed")
	}
	plain, err := Decompressor().Decompress(frame, kgo.CodecLz4)
	if string(plain) != "hello" || err != nil {
		t.Errorf("wrong content checksum: got %q, %v", plain, err)
	}
	frame = []byte(wrongHeader + blocks + wrongChecksum)
	if plain, err := Decompressor().Decompress(frame, kgo.CodecLz4); err == nil {
		t.Errorf("wrong header checksum: got %q", plain)
	}
}

func TestDecompressorAllocatesOnceForManyZstdFrames(t *testing.T) {
	const frames, frameBytes = 100, 64 << 10
	frame := new(batch.Codecs).Compress(nil, batch.Zstd, batch.DefaultLevel, make([]byte, frameBytes))
	src := bytes.Repeat(frame, frames)
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	plain, err := Decompressor().Decompress(src, kgo.CodecZstd)
	runtime.ReadMemStats(&after)
	if len(plain) != frames*frameBytes || err != nil {
		t.Fatalf("got %d bytes, %v", len(plain), err)
	}
	if allocated := after.TotalAlloc - before.TotalAlloc; allocated > 2*frames*frameBytes {
		t.Errorf("allocated %d bytes", allocated)
	}
}
