//go:build !portable

package diskio

import (
	"bytes"
	"errors"
	"slices"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
)

// wakeWatchers unblocks the goroutine of reactor.Watch.
func wakeWatchers(disk *Disk) {
	if disk.ring != nil {
		_, _ = unix.Write(disk.ring.eventfd, []byte{1, 0, 0, 0, 0, 0, 0, 0})
	}
}

// evict asks the kernel to drop a file's pages from the page cache.
func evict(f *File) {
	_ = unix.Fdatasync(f.fd)
	_ = unix.Fadvise(f.fd, 0, 0, unix.FADV_DONTNEED)
}

func TestResidentDetectsColdPages(t *testing.T) {
	for _, short := range []bool{false, true} {
		coldAndResident(t, Options{ShortReads: short})
	}
}

func coldAndResident(t *testing.T, o Options) {
	onDiskWith(t, t.TempDir(), o, func(tk *task.Task, d *Disk) {
		created, err := d.Create("a")
		suite.NoError(t, err)
		f := created.(*File)
		const size = 1 << 20
		suite.NoError(t, f.WriteAt(letters(size), 0))
		if !f.Resident(0, size) || !f.probe(0, size) || !f.Resident(size, 10) || !f.Resident(0, 0) {
			t.Error("what was just written is said to be cold")
		}
		evict(f)
		if _, err := f.ReadNow(make([]byte, 10), 5000); !errors.Is(err, env.ErrCold) {
			t.Skipf("this file system keeps its pages, or cannot tell: %v", err)
		}
		if f.Resident(0, size) || f.probe(0, size) {
			t.Error("what was thrown out is said to be in memory")
		}
		suite.NoError(t, f.Prefetch(tk, 0, size))
		if !f.Resident(0, size) || !f.probe(0, size) {
			t.Error("what was brought in is said to be cold")
		}
	})
}

// Readahead adds pages to the page cache before their data has been read. Prefetch must wait for
// the data, so that a following ReadNow succeeds.
func TestPrefetchWaitsForPendingReadahead(t *testing.T) {
	onDisk(t, t.TempDir(), WayBest, func(tk *task.Task, d *Disk) {
		created, err := d.Create("a")
		suite.NoError(t, err)
		f := created.(*File)
		const size, length = 1 << 20, 4096
		suite.NoError(t, f.WriteAt(letters(size), 0))
		for range 5 {
			evict(f)
			suite.NoError(t, unix.Fadvise(f.fd, 0, size, unix.FADV_WILLNEED))
			for at := kafka.Position(size - length); at > 0; at -= 256 << 10 {
				suite.NoError(t, f.Prefetch(tk, at, length))
				if _, err := f.ReadNow(make([]byte, length), at); err != nil {
					t.Fatalf("prefetched, and yet at %d: %v", at, err)
				}
			}
		}
	})
}

// Each method must load a cold range, tolerate a range past the end of the file, and fail on an
// invalid descriptor.
func TestLoadMethods(t *testing.T) {
	onDisk(t, t.TempDir(), WayBest, func(_ *task.Task, d *Disk) {
		created, err := d.Create("a")
		suite.NoError(t, err)
		f := created.(*File)
		suite.NoError(t, f.WriteAt(letters(3<<20), 0))
		for name, load := range loadMethods() {
			evict(f)
			suite.NoError(t, load(f.fd, 4097, 1<<20))
			for !f.Resident(4097, 1<<20) { // memory pressure may evict the pages again
				suite.NoError(t, load(f.fd, 4097, 1<<20))
			}
			suite.NoError(t, load(f.fd, 2<<20, 9<<20))
			suite.NoError(t, load(f.fd, 4<<20, 1))
			if load(-1, 0, 1) == nil {
				t.Errorf("%s: no error for a descriptor that is none", name)
			}
		}
	})
}

func loadMethods() map[string]func(fd int, position, length int64) error {
	return map[string]func(fd int, position, length int64) error{
		"to null": sendToNull, "by copy": new(worker).readAndDiscard}
}

// BenchmarkLoad compares the cost of Resident and of both load methods on a cached range.
func BenchmarkLoad(b *testing.B) {
	const size = 8 << 20
	onDisk(b, b.TempDir(), WayBest, func(_ *task.Task, d *Disk) {
		created, err := d.Create("a")
		suite.NoError(b, err)
		f := created.(*File)
		suite.NoError(b, f.WriteAt(letters(size), 0))
		ways := loadMethods()
		ways["look"] = func(_ int, position, length int64) error {
			if !f.Resident(kafka.Position(position), length) {
				return env.ErrCold
			}
			return nil
		}
		for name, load := range ways {
			b.Run(name, func(b *testing.B) {
				b.SetBytes(size)
				for range b.N {
					suite.NoError(b, load(f.fd, 0, size))
				}
			})
		}
	})
}

// The test fakes a completion in which only one of four blocks was written.
func TestRingResubmitsShortWrite(t *testing.T) {
	onDisk(t, t.TempDir(), WayRing, func(tk *task.Task, d *Disk) {
		f := create(t, d, "a", 4*env.BlockSize)
		p := d.Buffer(4 * env.BlockSize)
		suite.NoError(t, f.WriteThrough(tk, p, 0))
		if skipWithout(t, f, WayRing) {
			return
		}
		for i := range p {
			p[i] = byte(1 + i/env.BlockSize)
		}
		r := d.ring
		w := r.writes[r.free[len(r.free)-1]]
		r.free = r.free[:len(r.free)-1]
		r.busy++
		w.file, w.p, w.position, w.done, w.waiterGone = f, p, 0, false, true
		f.hold()
		r.end(w, env.BlockSize)
		for r.busy > 0 {
			tk.Yield()
			r.reap()
		}
		want := slices.Concat(make([]byte, env.BlockSize), p[env.BlockSize:])
		if got := content(t, tk, f); !bytes.Equal(got, want) {
			t.Error("the rest was not written where it belongs")
		}
		if len(r.free) != ringEntries {
			t.Errorf("%d of %d slots are free", len(r.free), ringEntries)
		}
	})
}

// More tasks call WriteThrough than the ring has slots, and some of them are cancelled.
func TestMoreWritesThanSlots(t *testing.T) {
	onDisk(t, t.TempDir(), WayBest, func(tk *task.Task, d *Disk) {
		const writers = 3 * ringEntries
		f := create(t, d, "a", writers*env.BlockSize)
		done := 0
		var handles []task.Handle
		for i := range writers {
			handles = append(handles, tk.Loop().Spawn("writer", func(tk *task.Task) {
				p := d.Buffer(env.BlockSize)
				p[0] = byte(i)
				suite.NoError(t, f.WriteThrough(tk, p, kafka.Position(i*env.BlockSize)))
				done++
			}))
		}
		tk.Yield()
		cancelled := 0
		for i := 0; i < writers; i += 5 {
			if handles[i].Alive() {
				handles[i].Cancel()
				cancelled++
			}
		}
		for done < writers-cancelled {
			tk.Sleep(100 * time.Microsecond)
		}
		got := content(t, tk, f)
		for i := 1; i < writers; i++ {
			if i%5 != 0 && got[i*env.BlockSize] != byte(i) {
				t.Errorf("block %d holds %d", i, got[i*env.BlockSize])
			}
		}
	})
}

func TestSyncDirWithoutFreeDescriptor(t *testing.T) {
	// Disable the disk space reserve, whose monitor would open and close descriptors in the
	// background.
	onDiskWith(t, t.TempDir(), Options{Way: WayBest, NoReserve: true}, func(tk *task.Task, d *Disk) {
		suite.NoError(t, d.MakeDir("topic-0"))
		create(t, d, "topic-0/file", 0)
		lowest, err := unix.Dup(0)
		suite.NoError(t, err)
		suite.NoError(t, unix.Close(lowest))
		var limit unix.Rlimit
		suite.NoError(t, unix.Getrlimit(unix.RLIMIT_NOFILE, &limit))
		lowered := unix.Rlimit{Cur: uint64(lowest), Max: limit.Max}
		suite.NoError(t, unix.Setrlimit(unix.RLIMIT_NOFILE, &lowered))
		_, openErr := d.Open("topic-0/file")
		err = d.SyncDir(tk, "topic-0")
		suite.NoError(t, unix.Setrlimit(unix.RLIMIT_NOFILE, &limit))
		if openErr == nil || err != nil {
			t.Errorf("open: %v, which was to fail; sync: %v", openErr, err)
		}
	})
}

func TestRaiseDescriptorLimit(t *testing.T) {
	limit, err := RaiseDescriptorLimit()
	if err != nil || limit < 64 {
		t.Fatalf("%d, %v", limit, err)
	}
	var now unix.Rlimit
	suite.NoError(t, unix.Getrlimit(unix.RLIMIT_NOFILE, &now))
	if now.Cur != limit {
		t.Fatalf("the limit is %d, said to be %d", now.Cur, limit)
	}
}
