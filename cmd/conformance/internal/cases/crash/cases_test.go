package crash

import (
	"bytes"
	"io"
	"testing"
)

// TestRepeatingReaderStopsAfterWholeCopy: the load is as long as it is wished, and what
// was written is known.
func TestRepeatingReaderStopsAfterWholeCopy(t *testing.T) {
	e := &repeatingReader{lines: []byte("one\ntwo\n"), stop: make(chan struct{})}
	got := make([]byte, 11)
	if _, err := io.ReadFull(e, got); err != nil {
		t.Fatal(err)
	}
	close(e.stop)
	rest, err := io.ReadAll(e)
	got = append(got, rest...)
	if err != nil || e.copies < 2 || !bytes.Equal(got, bytes.Repeat(e.lines, e.copies)) {
		t.Errorf("%d copies, %q, %v", e.copies, got, err)
	}
}
