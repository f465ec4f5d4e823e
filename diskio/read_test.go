package diskio

import (
	"bytes"
	"errors"
	"testing"

	"golang.org/x/sys/unix"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
)

// letters returns test data that varies with the position.
func letters(length int) []byte {
	p := make([]byte, length)
	for i := range p {
		p[i] = byte('a' + i*7%26 + i/4096%2)
	}
	return p
}

// The test reads cold and cached ranges, including at and past the end of the file, with and
// without Options.ShortReads.
func TestReadMethodsAgree(t *testing.T) {
	for _, short := range []bool{false, true} {
		checkReadMethods(t, Options{ShortReads: short})
	}
}

func checkReadMethods(t *testing.T, o Options) {
	onDiskWith(t, t.TempDir(), o, func(tk *task.Task, d *Disk) {
		want := letters(300_000)
		file, err := d.Create("a")
		suite.NoError(t, err)
		f := file.(*File)
		suite.NoError(t, f.WriteAt(want, 0))
		for name, read := range map[string]func(p []byte, at kafka.Position) (int, error){
			"ReadAt":   func(p []byte, at kafka.Position) (int, error) { return f.ReadAt(tk, p, at) },
			"readCopy": func(p []byte, at kafka.Position) (int, error) { return f.readCopy(tk, p, at) },
			"ReadNow after Prefetch": func(p []byte, at kafka.Position) (int, error) {
				for {
					suite.NoError(t, f.Prefetch(tk, at, int64(len(p))))
					if n, err := f.ReadNow(p, at); !errors.Is(err, env.ErrCold) {
						return n, err
					}
				}
			},
			"ReadNow without RWF_NOWAIT": func(p []byte, at kafka.Position) (int, error) {
				f.noNowait.Store(true)
				defer f.noNowait.Store(false)
				return f.ReadNow(p, at)
			},
		} {
			for _, at := range []int{0, 1, 4095, 150_000, 299_999, 300_000, 400_000} {
				evict(f)
				p := make([]byte, 100_000)
				n, err := read(p, kafka.Position(at))
				suite.NoError(t, err)
				from := min(at, len(want))
				if !bytes.Equal(p[:n], want[from:min(len(want), from+len(p))]) {
					t.Errorf("%+v: %s at %d: %d bytes, or others", o, name, at, n)
				}
			}
		}
	})
}

// TestOldKernels covers the fallbacks for systems without openat2 and fallocate.
func TestOldKernels(t *testing.T) {
	onDisk(t, t.TempDir(), WayBest, func(tk *task.Task, d *Disk) {
		fd, err := openPlain(d.directory.root, "a", unix.O_RDWR|unix.O_CREAT|unix.O_CLOEXEC, fileMode)
		suite.NoError(t, err)
		suite.NoError(t, unix.Close(fd))
		opened, err := d.Open("a")
		suite.NoError(t, err)
		f := opened.(*File)
		suite.NoError(t, f.WriteAt([]byte("head"), 0))
		suite.NoError(t, f.fillWithZeros(4, 3<<20))
		f.size.Store(3 << 20)
		if got := content(t, tk, f); !bytes.Equal(got, append([]byte("head"), make([]byte, 3<<20-4)...)) {
			t.Error("the file is not filled with zeros")
		}
	})
}

func TestStartWritebackIsOnlyAHint(t *testing.T) {
	onDisk(t, t.TempDir(), WayBest, func(tk *task.Task, d *Disk) {
		file, err := d.Create("a")
		suite.NoError(t, err)
		want := letters(1 << 20)
		suite.NoError(t, file.WriteAt(want, 0))
		for i := range 10 * droppableMax { // overloads the workers
			file.StartWriteback(kafka.Position(i*4096), 4096)
		}
		suite.NoError(t, file.Sync(tk))
		if !bytes.Equal(content(t, tk, file), want) {
			t.Error("other bytes")
		}
		suite.NoError(t, file.Close())
		file.StartWriteback(0, 10) // a no-op on a closed file
	})
}

func TestCloseWaitsForSubmittedJobs(t *testing.T) {
	w := newWorkers()
	results := make(chan int, 1000)
	for i := range 1000 {
		if !w.submit(func(*worker) { results <- i }) {
			t.Fatal("refused")
		}
	}
	w.close()
	if len(results) != 1000 {
		t.Fatalf("%d of 1000 ran", len(results))
	}
	if w.submit(func(*worker) {}) {
		t.Fatal("took a job after close")
	}
}

func TestTruncatingPinnedRangePanics(t *testing.T) {
	onDisk(t, t.TempDir(), WayBest, func(_ *task.Task, d *Disk) {
		file, err := d.Create("a")
		suite.NoError(t, err)
		f := file.(*File)
		suite.NoError(t, f.WriteAt(letters(100), 0))
		f.PinRange(10, 20)
		f.PinRange(0, 5)
		f.PinRange(10, 20)
		f.UnpinRange(10, 20)
		suite.NoError(t, f.Truncate(30))
		func() {
			defer func() {
				if recover() == nil {
					t.Error("a pinned range was cut off")
				}
			}()
			_ = f.Truncate(29)
		}()
		f.UnpinRange(10, 20)
		suite.NoError(t, f.Truncate(5))
		f.UnpinRange(0, 5)
		suite.NoError(t, f.Truncate(0))
		defer func() {
			if recover() == nil {
				t.Error("a range was unpinned twice")
			}
		}()
		f.UnpinRange(0, 5)
	})
}

func TestSequentialReadsGrowReadahead(t *testing.T) {
	var s sequence
	for i, step := range []struct{ position, length, want int64 }{
		{0, 4096, 4096}, // no readahead on the first read
		{4096, 4096, readaheadBytesMin},
		{4096 + readaheadBytesMin, 4096, 2 * readaheadBytesMin},
		{4096 + 3*readaheadBytesMin - 100, 4096, 4 * readaheadBytesMin}, // partly prefetched
		{50 << 20, 4096, 4096},                                          // not sequential
		{50<<20 + 4096, 20 << 20, 20 << 20},                             // more than the window
		{1 << 20, 4096, 4096},
	} {
		if got := s.readaheadLength(step.position, step.length); got != step.want {
			t.Errorf("read %d: %d bytes, want %d", i, got, step.want)
		}
	}
	for range 10 {
		if got := s.readaheadLength(s.next, 1); got > readaheadBytesMax {
			t.Errorf("%d bytes at once", got)
		}
	}
}

func TestPagesOf(t *testing.T) {
	for page, want := range map[int64]int64{4 << 10: 17, 16 << 10: 5, 64 << 10: 2} {
		if got := pagesOf(100, 64<<10, page); got != want {
			t.Errorf("%d pages of %d bytes, want %d", got, page, want)
		}
		if got := pagesOf(page, page, page); got != 1 {
			t.Errorf("a page of %d bytes counts as %d", page, got)
		}
	}
}
