package rawfetch

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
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
