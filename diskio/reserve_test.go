package diskio

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"

	"odradek/core/task"
	"odradek/dev/testkit/suite"
)

// allocatedReserve returns an allocated reserve without a monitor goroutine.
func allocatedReserve(t *testing.T, dir string, onChange func(Space)) *spaceReserve {
	t.Helper()
	root, err := unix.Open(dir, unix.O_RDONLY|unix.O_DIRECTORY|unix.O_CLOEXEC, 0)
	suite.NoError(t, err)
	t.Cleanup(func() { suite.NoError(t, unix.Close(root)) })
	a := findReserve(root, onChange)
	if r, ok := a.usage(); !ok || r.Free < 8*r.reserveBytes() {
		t.Skip("the disk of the temporary directory is nearly full, or does not say")
	}
	a.check()
	if r, _ := a.usage(); r.Reserve != r.reserveBytes() || r.Full {
		t.Fatalf("after a look: %+v", r)
	}
	return a
}

// A call that finds the disk full is retried, and the next check restores the reserve. The test
// fakes ENOSPC: the real disk has enough space throughout.
func TestReserveIsReleasedAndReallocated(t *testing.T) {
	dir := t.TempDir()
	var reports []Space
	a := allocatedReserve(t, dir, func(r Space) { reports = append(reports, r) })
	file := filepath.Join(dir, reserveName)
	var stat unix.Stat_t
	suite.NoError(t, unix.Stat(file, &stat))
	if stat.Blocks*512 < a.held {
		t.Errorf("%d bytes are kept aside in %d blocks", a.held, stat.Blocks)
	}
	calls := 0
	err := a.retryIfFull(func() error {
		calls++
		if _, err := os.Stat(file); err == nil {
			return unix.ENOSPC
		}
		return nil
	})
	if err != nil || calls != 2 {
		t.Errorf("after %d calls: %v", calls, err)
	}
	if len(reports) != 1 || !reports[0].Full || reports[0].Reserve != 0 || !a.full.Load() {
		t.Errorf("told of %+v", reports)
	}
	a.check()
	if len(reports) != 2 || reports[1].Full || a.full.Load() {
		t.Errorf("told of %+v", reports)
	}
	if next := findReserve(a.root, nil); next.held < a.held || a.held == 0 {
		t.Errorf("the next start finds %d bytes of %d", next.held, a.held)
	}
}

// The disk counts as full once the free space falls below the reserve's size, and stays so until
// twice that size is free.
func TestFullHysteresis(t *testing.T) {
	a := allocatedReserve(t, t.TempDir(), nil)
	const total = 6400 << 20
	wanted := Space{Total: total}.reserveBytes()
	for i, c := range []struct {
		free int64
		full bool
	}{{total / 2, false}, {wanted, false}, {wanted - 1, true}, {2*wanted - 1, true},
		{2 * wanted, false}, {wanted, false}, {0, true}} {
		a.checkBytes(Space{Free: c.free, Total: total, Reserve: wanted, Full: a.full.Load()})
		if a.full.Load() != c.full {
			t.Errorf("%d: with %d bytes left, full is %v", i, c.free, !c.full)
		}
	}
}

// Some file systems always report that no inode is free. The test fakes that report.
func TestNoFreeInodesIsCheckedByCreatingAFile(t *testing.T) {
	a := allocatedReserve(t, t.TempDir(), nil)
	held := a.inodes.held.Load()
	a.checkInodes(Space{Free: 1 << 40, Total: 1 << 40, TotalInodes: 1 << 20})
	if a.inodes.out.Load() || a.inodes.held.Load() != held {
		t.Errorf("out of inodes: %v, with %d reserved", a.inodes.out.Load(), a.inodes.held.Load())
	}
}

func TestUnknownUsageEndsAShortage(t *testing.T) {
	a := findReserve(-1, nil) // statfs fails
	a.full.Store(true)
	a.inodes.out.Store(true)
	a.check()
	if r, known := a.usage(); known || r.Full {
		t.Errorf("known: %v, %+v", known, r)
	}
}

// Only ENOSPC and EDQUOT are retried. If the disk stays full, the call fails after three attempts.
func TestOnlyFullDiskReleasesReserve(t *testing.T) {
	for _, c := range []struct {
		err   error
		calls int
	}{{unix.EMFILE, 1}, {unix.EFBIG, 1}, {unix.EIO, 1}, {unix.ENOSPC, 3}, {unix.EDQUOT, 3}} {
		a := allocatedReserve(t, t.TempDir(), nil)
		calls := 0
		err := a.retryIfFull(func() error { calls++; return c.err })
		if !errors.Is(err, c.err) || calls != c.calls {
			t.Errorf("%v: %v after %d calls, not %d", c.err, err, calls, c.calls)
		}
	}
}

// fillWithNoise is the fallback for file systems on which preallocation uses no space.
func TestNoiseOccupiesBlocks(t *testing.T) {
	file, err := os.Create(filepath.Join(t.TempDir(), "a"))
	suite.NoError(t, err)
	const size = 2*noiseWriteBytes + 4096
	suite.NoError(t, fillWithNoise(int(file.Fd()), size))
	suite.NoError(t, file.Sync())
	var stat unix.Stat_t
	suite.NoError(t, unix.Fstat(int(file.Fd()), &stat))
	if stat.Size != size || stat.Blocks*512 < size {
		t.Errorf("%d bytes in %d blocks", stat.Size, stat.Blocks)
	}
	suite.NoError(t, file.Close())
}

// The lock and reserve files can be neither listed nor opened.
func TestOwnFilesAreHidden(t *testing.T) {
	dir := t.TempDir()
	suite.NoError(t, os.WriteFile(filepath.Join(dir, reserveName), make([]byte, 4096), 0o600))
	onDisk(t, dir, WayBest, func(_ *task.Task, d *Disk) {
		if entries, err := d.List(""); err != nil || len(entries) > 0 {
			t.Errorf("listed %v, %v", entries, err)
		}
		for _, name := range []string{lockName, reserveName} {
			if _, err := d.Open(name); err == nil {
				t.Errorf("%s can be opened", name)
			}
		}
	})
}
