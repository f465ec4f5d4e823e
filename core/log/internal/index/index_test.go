package index

import (
	"errors"
	"testing"

	"odradek/core/env"
	"odradek/core/journal/disktest"
)

// A partial write must not stay in an index file. The log may be truncated before the write is
// retried, which makes the written entries wrong, and recovery trusts any index that is long
// enough.
func TestPartialWriteIsTruncated(t *testing.T) {
	disk := disktest.New()
	x := NewOffsets(disk, "orders-0", 0)
	if err := errors.Join(disk.MakeDir("orders-0"), x.Create()); err != nil {
		t.Fatal(err)
	}
	x.Add(5, 0)
	if err := x.store(); err != nil {
		t.Fatal(err)
	}
	disk.Before = func(op disktest.Op) error {
		if op.Kind == "write" {
			return env.ErrNoSpace
		}
		return nil
	}
	for i := range 4 {
		x.Add(10, int64(100*i))
	}
	if err := x.store(); !errors.Is(err, env.ErrNoSpace) {
		t.Fatalf("store on a full disk: %v", err)
	}
	if size := x.file.Size(); size != OffsetEntrySize || x.Count() != 5 {
		t.Fatalf("the file has %d bytes, want one entry; the index has %d entries", size, x.Count())
	}
}
