package diskio

import (
	"errors"
	"testing"

	"golang.org/x/sys/unix"

	"odradek/core/env"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
)

// The test fills a 2 MiB tmpfs. It is skipped without permission to mount one.
func TestFullDisk(t *testing.T) {
	dir := t.TempDir()
	if err := unix.Mount("none", dir, "tmpfs", 0, "size=2m"); err != nil {
		t.Skipf("may not mount a small file system: %v", err)
	}
	defer func() { suite.NoError(t, unix.Unmount(dir, 0)) }()
	onDisk(t, dir, WayBest, func(tk *task.Task, d *Disk) {
		file, err := d.Create("a")
		suite.NoError(t, err)
		large := make([]byte, 3<<20)
		for operation, err := range map[string]error{
			"WriteAt":     file.WriteAt(large, 0),
			"WriteVector": file.WriteVector([][]byte{large[:5], large[5:]}, 0),
			"Preallocate": file.Preallocate(64 << 20),
		} {
			if !errors.Is(err, env.ErrNoSpace) {
				t.Errorf("%s of too much returned %v", operation, err)
			}
		}
		if free, _ := d.Space(); free > 1<<20 {
			t.Errorf("%d bytes free on a full disk", free)
		}
		suite.NoError(t, file.Truncate(0))
		suite.NoError(t, file.WriteAt(large[:4096], 0))
		suite.NoError(t, file.Sync(tk))
		suite.NoError(t, file.Close())
	})
}

// procfs has no fsync, like some network file systems.
func TestDirectorySyncMayBeUnsupported(t *testing.T) {
	fd := suite.Must(unix.Open("/proc/self", unix.O_RDONLY|unix.O_DIRECTORY, 0))
	suite.NoError(t, syncAndClose(fd))
	if syncDirectory(-1) == nil {
		t.Error("another error is ignored too")
	}
}
