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
	"odradek/internal/base/suite"
)

// keeper is a disk that keeps a long base as its two ends: what is between them is zeros.
type keeper struct {
	env.Disk
	size       int64
	head, tail []byte
}

// keptBytes is how much of each end is kept.
const keptBytes = 4096

func (k *keeper) Create(name string) (env.File, error) {
	file, err := k.Disk.Create(name)
	if name == "journal/base.new" && err == nil {
		file = &keptFile{file, k}
	}
	return file, err
}

func (k *keeper) Open(name string) (env.File, error) {
	file, err := k.Disk.Open(name)
	if name == "journal/base" && err == nil {
		file = &keptFile{file, k}
	}
	return file, err
}

type keptFile struct {
	env.File
	keeper *keeper
}

func (f *keptFile) Size() int64 { return f.keeper.size }

func (f *keptFile) WriteAt(p []byte, _ kafka.Position) error {
	f.keeper.size = int64(len(p))
	f.keeper.head = slices.Clone(p[:keptBytes])
	f.keeper.tail = slices.Clone(p[len(p)-keptBytes:])
	return nil
}

// ReadAt leaves the zeros to p, which is new: memory that nobody writes to takes no room.
func (f *keptFile) ReadAt(_ *task.Task, p []byte, position kafka.Position) (int, error) {
	k := f.keeper
	if position == 0 {
		copy(p, k.head)
	}
	if int64(position)+int64(len(p)) == k.size {
		copy(p[max(0, len(p)-keptBytes):], k.tail[max(0, keptBytes-len(p)):])
	}
	return len(p), nil
}

// What a node with very many producers writes, its next start reads.
func TestABaseOfAnyLength(t *testing.T) {
	suite.LongOnly(t) // takes a gigabyte of memory
	disk := &keeper{Disk: disktest.New()}
	states := []journal.Entry{
		{Kind: journal.State, Log: logOf(0), Data: make([]byte, 1<<30)},
		{Kind: journal.State, Log: logOf(1), Data: []byte("short")},
	}
	var found []int
	run(task.NewLoop(0), 0, func(tt *task.Task) {
		if _, err := journal.Begin(tt, disk, journal.Summary{}, 7, 1, slices.Values(states)); err != nil {
			t.Fatal(err)
		}
		debug.FreeOSMemory() // the base that was written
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
