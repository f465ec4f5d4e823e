package cases

import (
	"bytes"
	"io"
	"testing"
)

func TestRepeatingReaderStopsAfterWholeCopy(t *testing.T) {
	r := &repeatingReader{lines: []byte("one\ntwo\n"), stop: make(chan struct{})}
	got := make([]byte, 11)
	if _, err := io.ReadFull(r, got); err != nil {
		t.Fatal(err)
	}
	close(r.stop)
	rest, err := io.ReadAll(r)
	got = append(got, rest...)
	if err != nil || r.copies < 2 || !bytes.Equal(got, bytes.Repeat(r.lines, r.copies)) {
		t.Errorf("%d copies, %q, %v", r.copies, got, err)
	}
}
