package diskio

import (
	"errors"
	"testing"

	"golang.org/x/sys/unix"

	"odradek/core/env"
	"odradek/core/task"
)

// TestAFullDisk fills a file system of two megabytes, if it may mount one.
func TestAFullDisk(t *testing.T) {
	dir := t.TempDir()
	if err := unix.Mount("none", dir, "tmpfs", 0, "size=2m"); err != nil {
		t.Skipf("may not mount a small file system: %v", err)
	}
	defer func() { must(t, unix.Unmount(dir, 0)) }()
	onDisk(t, dir, WayBest, func(tk *task.Task, d *Disk) {
		made, err := d.Create("a")
		must(t, err)
		large := make([]byte, 3<<20)
		for what, err := range map[string]error{
			"WriteAt":     made.WriteAt(large, 0),
			"WriteVector": made.WriteVector([][]byte{large[:5], large[5:]}, 0),
			"Preallocate": made.Preallocate(64 << 20),
		} {
			if !errors.Is(err, env.ErrNoSpace) {
				t.Errorf("%s of too much returned %v", what, err)
			}
		}
		if free, _ := d.Space(); free > 1<<20 {
			t.Errorf("%d bytes free on a full disk", free)
		}
		must(t, made.Truncate(0))
		must(t, made.WriteAt(large[:4096], 0))
		must(t, made.Sync(tk))
		must(t, made.Close())
	})
}
