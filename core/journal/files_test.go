package journal_test

import (
	"encoding/binary"
	"testing"
	"time"

	"odradek/core/env"
	"odradek/core/journal"
	"odradek/core/journal/disktest"
	"odradek/core/kafka"
	"odradek/core/task"
)

// slowSyncDisk takes an hour for each file or directory sync. Just before a directory sync, it
// calls crash with the disk that a power loss would leave.
type slowSyncDisk struct {
	*disktest.Disk
	crash func(after *disktest.Disk)
}

func (d *slowSyncDisk) SyncDir(t *task.Task, name string) error {
	if d.crash != nil {
		t.Sleep(time.Hour)
		d.crash(d.PowerLoss(func(int) int { return 0 }))
	}
	return d.Disk.SyncDir(t, name)
}

func (d *slowSyncDisk) Create(name string) (env.File, error) {
	file, err := d.Disk.Create(name)
	return &slowFile{file, d}, err
}

type slowFile struct {
	env.File
	disk *slowSyncDisk
}

func (f *slowFile) Sync(t *task.Task) error {
	if f.disk.crash != nil {
		t.Sleep(time.Hour)
	}
	return f.File.Sync(t)
}

// A file is not used before its directory entry is durable. Otherwise a power loss could lose the
// file and its acknowledged entries.
func TestDirectoryIsSyncedBeforeFileIsUsed(t *testing.T) {
	for _, size := range []int{1000, 10 * env.BlockSize} {
		loop := task.NewLoop(0)
		disk := &slowSyncDisk{Disk: disktest.New()}
		log := &counter{stateBytes: 2 * size}
		crashes := 0
		run(loop, 0, func(tt *task.Task) {
			j, err := start(tt, disk, loop)
			if err != nil {
				t.Fatal(err)
			}
			log.writer = j.NewWriter(logOf(0), log)
			disk.crash = func(after *disktest.Disk) {
				crashes++
				entries, _, err := replayAll(after)
				last := 0
				for _, e := range entries {
					last = max(last, numberAfter(e))
				}
				if err != nil || last < log.flushed {
					t.Fatalf("%d of %d acknowledged entries came back: %v", last, log.flushed, err)
				}
			}
			for range 300 {
				if err := j.AwaitReady(tt, 1004, kafka.Never); err != nil {
					t.Fatal(err)
				}
				log.append(1000)
				tt.Yield()
			}
			if err := j.Await(tt, j.Appended(), kafka.Never); err != nil {
				t.Fatal(err)
			}
		})
		if crashes == 0 {
			t.Error("no file was made")
		}
		loop.Close()
	}
}

// numberAfter returns a counter's entry count after applying e.
func numberAfter(e journal.Entry) int {
	if e.Kind == journal.State {
		return int(e.Base)
	}
	return int(binary.BigEndian.Uint32(e.Data)) + 1
}
