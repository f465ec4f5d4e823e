//go:build !portable

package diskio

import (
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"

	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
)

var trackedBytes = 16*pageBytes + 100

// withTrackedFile calls body with a synced and tracked file, and its path.
func withTrackedFile(t *testing.T, body func(tk *task.Task, f *File, path string)) {
	dir, supported := t.TempDir(), false
	onDisk(t, dir, WayBest, func(tk *task.Task, d *Disk) {
		f := create(t, d, "a", 0)
		suite.NoError(t, f.WriteAt(make([]byte, trackedBytes), 0))
		suite.NoError(t, f.Sync(tk))
		if f.Track(); f.Tracked() && canEvict(t, tk, d) {
			supported = true
			body(tk, f, filepath.Join(dir, "a"))
		}
	})
	if !supported {
		t.Skip("this kernel or file system cannot track or evict files")
	}
}

func canEvict(t *testing.T, tk *task.Task, d *Disk) bool {
	f := create(t, d, "probe", 0)
	suite.NoError(t, f.WriteAt(make([]byte, trackedBytes), 0))
	suite.NoError(t, f.Sync(tk))
	for range 10 {
		f.Evict(0, trackedBytes)
		suite.NoError(t, f.Sync(tk)) // lets the worker run
		if !f.Resident(0, trackedBytes) {
			return true
		}
	}
	return false
}

// Each access keeps a cached file tracked, and ends the tracking of an evicted one.
func TestAccessToEvictedPagesEndsTracking(t *testing.T) {
	for name, access := range map[string]func(*task.Task, *File) error{
		"read": func(tk *task.Task, f *File) error {
			_, err := f.ReadAt(tk, make([]byte, 10), kafka.Position(pageBytes))
			return err
		},
		"prefetch": func(tk *task.Task, f *File) error { return f.Prefetch(tk, 0, pageBytes) },
		"send": func(_ *task.Task, f *File) error {
			f.MayBlock(0, trackedBytes)
			return nil
		},
		"append": func(_ *task.Task, f *File) error {
			f.checkedAt = f.checkedAt.Add(-rewriteInterval)
			return f.WriteAt([]byte("x"), kafka.Position(f.Size()))
		},
	} {
		t.Run(name, func(t *testing.T) {
			withTrackedFile(t, func(tk *task.Task, f *File, _ string) {
				resident := f.Resident(0, trackedBytes)
				suite.NoError(t, access(tk, f))
				if resident && !f.Tracked() {
					t.Error("an access to cached pages ended the tracking")
				}
				for range 10 {
					suite.NoError(t, f.Sync(tk))
					suite.NoError(t, unix.Fadvise(f.fd, 0, 0, unix.FADV_DONTNEED))
					if cached, _ := cachePages(f.fd, 0, f.Size()); cached == 0 {
						if suite.NoError(t, access(tk, f)); f.Tracked() {
							t.Error("the file is still tracked")
						}
						return
					}
				}
			})
		})
	}
}

func TestAnotherReaderEndsTracking(t *testing.T) {
	withTrackedFile(t, func(_ *task.Task, f *File, path string) {
		_, err := os.ReadFile(path)
		if suite.NoError(t, err); f.Tracked() {
			t.Error("the file is still tracked")
		}
	})
}

func TestChangesOtherThanAppendsEndTracking(t *testing.T) {
	for _, change := range []func(f *File) error{
		func(f *File) error { return f.WriteVector([][]byte{{1}}, 0) },
		func(f *File) error { return f.Truncate(f.Size() - 1) },
	} {
		withTrackedFile(t, func(_ *task.Task, f *File, _ string) {
			if suite.NoError(t, change(f)); f.Tracked() {
				t.Error("the file is still tracked")
			}
		})
	}
}

func TestClosingAFileReleasesItsWatch(t *testing.T) {
	withTrackedFile(t, func(_ *task.Task, f *File, _ string) {
		if suite.NoError(t, f.Close()); f.Tracked() || len(f.disk.directory.tracker.files) > 0 {
			t.Error("the file is still watched")
		}
	})
}
