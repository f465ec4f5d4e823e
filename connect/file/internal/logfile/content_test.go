package logfile

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"
	"github.com/ulikunitz/xz"
)

func readerOf(t *testing.T, stored []byte) *Reader {
	file, err := os.Create(filepath.Join(t.TempDir(), "file"))
	if err == nil {
		_, err = file.Write(stored)
	}
	r, unreadable := NewReader(file)
	if err = errors.Join(err, unreadable); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(r.Close)
	return r
}

func archivesOf(text []byte) (archives [][]byte) {
	var buffers [4]bytes.Buffer
	z, _ := zstd.NewWriter(&buffers[2])
	x, _ := xz.NewWriter(&buffers[3])
	for i, w := range []io.WriteCloser{gzip.NewWriter(&buffers[0]), lz4.NewWriter(&buffers[1]), z, x} {
		_, _ = w.Write(text)
		_ = w.Close()
		archives = append(archives, buffers[i].Bytes())
	}
	return archives
}

func TestArchives(t *testing.T) {
	var text []byte
	for i := range 30_000 {
		text = fmt.Appendln(text, i)
	}
	for i, stored := range archivesOf(text) {
		r := readerOf(t, stored)
		end, err := r.EndAfter(t.Context(), Mark{}, 1)
		has, _ := r.Has(t.Context(), MarkAfter(0, text[:5]), end)
		if err != nil || end != MarkAfter(0, text) || !has || r.Incomplete() {
			t.Errorf("format %d: end %v, %v; has %t", i, end, err, has)
		}
		corrupt := bytes.Clone(stored)
		corrupt[len(stored)/2]++
		for _, bad := range [][]byte{
			corrupt, stored[:len(stored)/2], stored[:len(stored)-1], stored[:12],
		} {
			r := readerOf(t, bad)
			if _, err := r.EndAfter(t.Context(), Mark{}, 1); !errors.Is(err, ErrCorrupt) && !r.Incomplete() {
				t.Errorf("format %d: a bad archive of %d bytes gives %v", i, len(bad), err)
			}
		}
	}
}

func TestEndOfPreallocatedFile(t *testing.T) {
	for text, width := range map[string]int{
		"": 1, "a\n": 1, "a\x00\n\x00": 2, "\n\x00\x00\x00": 4, strings.Repeat("ab\n", blockBytes): 1,
	} {
		for _, padding := range []int{0, 1, 4, 3 * blockBytes} {
			r := readerOf(t, append([]byte(text), make([]byte, padding)...))
			backward, _ := r.End(t.Context(), int64(len(text)+padding), width)
			forward, _ := r.EndAfter(t.Context(), Mark{}, width)
			if want := MarkAfter(0, []byte(text)); backward != want || forward != want {
				t.Errorf("%.9q and %d NULs: got %v and %v, want %v", text, padding, backward, forward, want)
			}
		}
	}
}

func FuzzContentHasItsEnd(f *testing.F) {
	for _, stored := range append(archivesOf([]byte("a\n")), []byte("a\x00"), []byte("PK\x03\x04")) {
		f.Add(stored)
	}
	f.Fuzz(func(t *testing.T, stored []byte) {
		r := readerOf(t, stored)
		if end, err := r.EndAfter(t.Context(), Mark{}, 1); err == nil {
			if has, err := r.Has(t.Context(), end); !has {
				t.Fatal(end, err)
			}
		}
	})
}
