package bench

import (
	"bytes"
	"crypto/tls"
	"errors"
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/core/batch"
	"odradek/dev/testkit/suite"
)

func TestDecodersRestoreWhatFranzGoCompresses(t *testing.T) {
	var text []byte
	for i := 0; len(text) < 1<<20+1000; i++ { // two LZ4 blocks
		text = fmt.Appendf(text, `{"page":"/products/%d"}`, i)
	}
	noise := make([]byte, 1000) // LZ4 stores this block uncompressed
	_, _ = rand.NewChaCha8([32]byte{}).Read(noise)
	d, err := newDecoders()
	suite.NoError(t, err)
	defer d.zstd.Close()
	for _, option := range []kgo.CompressionCodec{kgo.GzipCompression(), kgo.SnappyCompression(),
		kgo.Lz4Compression(), kgo.ZstdCompression()} {
		compressor, err := kgo.DefaultCompressor(option)
		suite.NoError(t, err)
		for _, plain := range [][]byte{text, noise} {
			compressed, number := compressor.Compress(new(bytes.Buffer), plain)
			codec := batch.Codec(number)
			if got, err := d.decode(codec, compressed); err != nil || !bytes.Equal(got, plain) {
				t.Errorf("%v: got %d of %d bytes, %v", codec, len(got), len(plain), err)
			}
			if _, err := d.decode(codec, compressed[:len(compressed)/2]); err == nil {
				t.Errorf("%v: accepted truncated input", codec)
			}
		}
	}
}

func TestSnappyWithJavaFraming(t *testing.T) {
	plain := bytes.Repeat([]byte("several blocks "), 10_000)
	framed := new(batch.Codecs).Compress(nil, batch.Snappy, batch.DefaultLevel, plain)
	d := &decoders{plain: make([]byte, len(plain))}
	if got, err := d.decodeSnappy(framed); err != nil || !bytes.Equal(got, plain) {
		t.Errorf("got %d of %d bytes, %v", len(got), len(plain), err)
	}
	if _, err := d.decodeSnappy(framed[:len(framed)-1]); err == nil {
		t.Error("accepted truncated input")
	}
}

func TestCipher(t *testing.T) {
	seal, open, err := cipherCost(tls.TLS_AES_128_GCM_SHA256)
	if err != nil || seal <= 0 || open <= 0 {
		t.Errorf("got %v, %v, %v", seal, open, err)
	}
	_, _, err = cipherCost(tls.TLS_CHACHA20_POLY1305_SHA256)
	if !errors.Is(err, errors.ErrUnsupported) {
		t.Errorf("got %v", err)
	}
}
