package pebblestore

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"odradek/streams/internal/statetest"
	"odradek/streams/state"
)

func TestContract(t *testing.T) { statetest.Run(t, New(Options{MemoryBytes: memoryBytesMin})) }

func TestInvalidOptions(t *testing.T) {
	for want, options := range map[string]Options{"MemoryBytes": {64}, "StateDir": {}} {
		if _, err := New(options).Open(state.Location{}); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("Open: %v, want an error about %s", err, want)
		}
	}
}

func TestCorruptionInUseDiscardsAllStores(t *testing.T) {
	b, dir := New(Options{}), t.TempDir()
	first := statetest.Open(t, b, state.Location{Dir: dir, Name: "first"})
	second := statetest.Open(t, b, state.Location{Dir: dir, Name: "second"})
	statetest.Must(t, statetest.AppendBatch(first))
	statetest.Must(t, first.(*store).database.flush())
	tables, _ := filepath.Glob(filepath.Join(dir, "pebble", "1", "*.sst"))
	file, err := os.OpenFile(tables[0], os.O_WRONLY, 0)
	statetest.Must(t, err)
	_, err = file.WriteString("corrupt")
	statetest.Must(t, errors.Join(err, file.Close()))

	for _, s := range []state.Store{first, second} {
		if err := statetest.CheckBatches(s); !errors.Is(err, state.ErrCorrupt) {
			t.Fatalf("read: %v, want ErrCorrupt", err)
		}
		statetest.Must(t, errors.Join(s.Clear(), statetest.AppendBatch(s)))
		statetest.Must(t, statetest.CheckBatches(s))
	}
	statetest.Must(t, errors.Join(first.Close(), second.Close()))
	if left, _ := filepath.Glob(filepath.Join(dir, "pebble", "*")); len(left) != 1 {
		t.Errorf("databases %v, want only the replacement", left)
	}
}

// fullDisk fails to create tables while full is set.
type fullDisk struct {
	vfs.FS
	full atomic.Bool
}

func (d *fullDisk) Create(name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	if d.full.Load() && strings.HasSuffix(name, ".sst") {
		return nil, syscall.ENOSPC
	}
	return d.FS.Create(name, category)
}

func TestFullDiskFailsWritesAndKeepsFlushedBatches(t *testing.T) {
	disk := &fullDisk{FS: vfs.Default}
	b, at := New(Options{MemoryBytes: memoryBytesMin}), state.Location{Dir: t.TempDir()}
	b.(*backend).files = disk
	s := statetest.Open(t, b, at)
	var err error
	for i := 0; i < 100 && err == nil; i++ {
		disk.full.Store(i >= 30)
		err = statetest.AppendBatch(s)
	}
	if closeErr := s.Close(); !errors.Is(err, syscall.ENOSPC) || closeErr == nil {
		t.Fatalf("Apply: %v; Close: %v; want ENOSPC", err, closeErr)
	}
	disk.full.Store(false)
	s = statetest.Open(t, b, at)
	if s.Checkpoint().Offset == 0 {
		t.Error("the flushed batches were lost")
	}
	statetest.Must(t, errors.Join(statetest.CheckBatches(s), s.Close()))
}

func TestStoresShareTheMemoryBudget(t *testing.T) {
	b, dir := New(Options{MemoryBytes: memoryBytesMin}), t.TempDir()
	for partition := range int32(100) {
		s := statetest.Open(t, b, state.Location{Dir: dir, Partition: partition})
		defer s.Close()
		statetest.Must(t, errors.Join(statetest.AppendBatch(s), statetest.CheckBatches(s)))
		m := s.(*store).database.db.Metrics()
		if used := m.BlockCache.Size + int64(m.MemTable.Size); used > memoryBytesMin {
			t.Fatalf("%d stores use %d bytes", partition+1, used)
		}
	}
}
