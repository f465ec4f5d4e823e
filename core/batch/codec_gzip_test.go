package batch

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"io"
	"testing"

	"odradek/dev/testkit/suite"
)

// The library inflates in assembly, so the standard library is an independent reference. A small
// window makes the reader resume in the middle of a block.
func FuzzGzipLikeTheStandardLibrary(f *testing.F) {
	var lines []byte
	for i := range 200 {
		lines = fmt.Appendf(lines, "line %d of a log\n", i*i)
	}
	for _, plain := range [][]byte{nil, lines[:40], lines, bytes.Repeat(lines, 20)} {
		for _, level := range []int{gzip.NoCompression, gzip.HuffmanOnly, gzip.DefaultCompression} {
			var member bytes.Buffer
			w, err := gzip.NewWriterLevel(&member, level)
			suite.NoError(f, err)
			_, err = w.Write(plain)
			suite.NoError(f, err)
			suite.NoError(f, w.Close())
			f.Add(member.Bytes())
			f.Add(bytes.Repeat(member.Bytes(), 2))
		}
	}
	whole, windowed := new(Codecs), &Codecs{window: 100}
	header := raw(Gzip, 1, nil)[:HeaderSize:HeaderSize]
	f.Fuzz(func(t *testing.T, packed []byte) {
		want, wantErr := gunzip(packed)
		b := append(header, packed...)
		for _, codecs := range []*Codecs{whole, windowed} {
			p := codecs.open(b, false, DefaultDecompressedMax)
			for p.fill() {
			}
			if (p.err == nil) != (wantErr == nil) || (p.err == nil && !bytes.Equal(p.window, want)) {
				t.Fatalf("window %d: got %d bytes, %v; want %d bytes, %v",
					codecs.window, len(p.window), p.err, len(want), wantErr)
			}
		}
	})
}

func gunzip(packed []byte) ([]byte, error) {
	r, err := gzip.NewReader(bytes.NewReader(packed))
	if err != nil {
		return nil, err
	}
	return io.ReadAll(r)
}
