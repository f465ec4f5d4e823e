package index

import (
	"errors"
	"testing"

	"odradek/core/env"
	"odradek/core/journal/disktest"
)

// Half of what a full disk refused must not stay in an index: the entries may be cut off before
// they are written again, and a start after a crash believes an index that is long enough.
func TestAFullDiskLeavesNoHalfOfAnIndex(t *testing.T) {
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
		t.Fatalf("a full disk takes entries: %v", err)
	}
	if size := x.file.Size(); size != OffsetEntrySize || x.Count() != 5 {
		t.Fatalf("the file has %d bytes, want one entry; the index has %d entries", size, x.Count())
	}
}
