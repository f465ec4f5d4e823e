package journal_test

import (
	"runtime/debug"
	"slices"
	"testing"

	"odradek/core/env"
	"odradek/core/journal"
	"odradek/core/journal/disktest"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/internal/testing/suite"
)

// sparseDisk stores only the head and tail of a large base file. The rest must be zeros.
type sparseDisk struct {
	env.Disk
	size       int64
	head, tail []byte
}

// keptBytes is the size of the stored head and tail.
const keptBytes = 4096

func (k *sparseDisk) Create(name string) (env.File, error) {
	file, err := k.Disk.Create(name)
	if name == "journal/base.new" && err == nil {
		file = &sparseFile{file, k}
	}
	return file, err
}

func (k *sparseDisk) Open(name string) (env.File, error) {
	file, err := k.Disk.Open(name)
	if name == "journal/base" && err == nil {
		file = &sparseFile{file, k}
	}
	return file, err
}

type sparseFile struct {
	env.File
	sparseDisk *sparseDisk
}

func (f *sparseFile) Size() int64 { return f.sparseDisk.size }

func (f *sparseFile) WriteAt(p []byte, _ kafka.Position) error {
	f.sparseDisk.size = int64(len(p))
	f.sparseDisk.head = slices.Clone(p[:keptBytes])
	f.sparseDisk.tail = slices.Clone(p[len(p)-keptBytes:])
	return nil
}

// ReadAt relies on p being newly allocated and zero. Pages that are never written use no memory.
func (f *sparseFile) ReadAt(_ *task.Task, p []byte, position kafka.Position) (int, error) {
	k := f.sparseDisk
	if position == 0 {
		copy(p, k.head)
	}
	if int64(position)+int64(len(p)) == k.size {
		copy(p[max(0, len(p)-keptBytes):], k.tail[max(0, keptBytes-len(p)):])
	}
	return len(p), nil
}

// Startup can read the very large base file of a node with very many producers.
func TestReadVeryLargeBase(t *testing.T) {
	suite.LongOnly(t) // takes a gigabyte of memory
	disk := &sparseDisk{Disk: disktest.New()}
	states := []journal.Entry{
		{Kind: journal.State, Log: logOf(0), Data: make([]byte, 1<<30)},
		{Kind: journal.State, Log: logOf(1), Data: []byte("short")},
	}
	var found []int
	run(task.NewLoop(0), 0, func(tt *task.Task) {
		if _, err := journal.Begin(tt, disk, journal.Summary{}, 7, 1, slices.Values(states)); err != nil {
			t.Fatal(err)
		}
		debug.FreeOSMemory() // free the encoded base file
		_, err := journal.Replay(tt, disk, func(e journal.Entry) error {
			found = append(found, len(e.Data))
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
	})
	if !slices.Equal(found, []int{1 << 30, 5}) {
		t.Errorf("States of %v bytes came back", found)
	}
}
