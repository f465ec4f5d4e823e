package live

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"syscall"
	"time"

	"odradek/netio/wait"
)

const (
	// volumeBytes is large enough for two shards' journals and the test's records. The images are
	// sparse.
	volumeBytes, backingBytes = "1500M", "1800M"
	volumeInodes              = "8000"
	// hogInterval is how often hog consumes newly freed space.
	hogInterval = 100 * time.Millisecond
)

// volume is a file system (data) whose image is stored on a second file system (backing). Freezing
// the data file system makes system calls hang. Freezing the backing file system stalls the device,
// like a lost network volume.
type volume struct{ data, backing imageDisk }

// newVolume mounts a new volume at mount. Call close even if there is an error.
func newVolume(mount string) (*volume, error) {
	v := &volume{backing: imageDisk{image: mount + ".img", mount: mount + ".backing"}}
	v.data = imageDisk{image: filepath.Join(v.backing.mount, "image"), mount: mount}
	err := v.backing.format(backingBytes)
	if err == nil {
		err = v.data.format(volumeBytes, "-N", volumeInodes, "-m", "0")
	}
	return v, err
}

func (v *volume) close() {
	for _, d := range []*imageDisk{&v.backing, &v.data} {
		_ = run("fsfreeze", "-u", d.mount) // fails unless it is frozen
	}
	_ = run("umount", "-l", v.data.mount, v.backing.mount) // fails unless they are mounted
}

// freeze blocks all writes to the file system until thaw is called.
func (d *imageDisk) freeze() (thaw func() error, err error) {
	return func() error { return run("fsfreeze", "-u", d.mount) }, run("fsfreeze", "-f", d.mount)
}

// hog simulates another program that consumes all free space or inodes, by calling take repeatedly
// with a directory on the volume. release stops it and deletes the directory.
func (v *volume) hog(take func(dir string)) (release func() error, err error) {
	dir := filepath.Join(v.data.mount, "hog")
	if err := os.Mkdir(dir, 0o700); err != nil {
		return nil, err
	}
	take(dir)
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() {
		for wait.Sleep(ctx, hogInterval) {
			take(dir)
		}
	})
	return func() error {
		cancel()
		running.Wait()
		return os.RemoveAll(dir)
	}, nil
}

// takeBytes extends a file in dir until the disk is full.
func takeBytes(dir string) {
	f, err := os.OpenFile(filepath.Join(dir, "bytes"), os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		return
	}
	defer f.Close()
	for step := int64(64 << 20); step >= 4096; {
		info, err := f.Stat()
		if err != nil || syscall.Fallocate(int(f.Fd()), 0, info.Size(), step) != nil {
			step /= 2
		}
	}
}

// takeInodes creates files in dir until that fails.
func takeInodes(dir string) {
	for {
		f, err := os.CreateTemp(dir, "")
		if err != nil {
			return
		}
		f.Close()
	}
}

// flipBits flips a bit in the middle of the first nonempty file that matches each pattern in any of
// the directories.
func flipBits(dirs []string, patterns ...string) error {
	var errs []error
	for _, pattern := range patterns {
		err := fmt.Errorf("no nonempty file matches %s", pattern)
		var names []string
		for _, dir := range dirs {
			found, _ := filepath.Glob(filepath.Join(dir, pattern)) // the pattern is valid
			names = append(names, found...)
		}
		for _, name := range names {
			if data, _ := os.ReadFile(name); len(data) > 0 {
				data[len(data)/2] ^= 1
				err = os.WriteFile(name, data, 0)
				break
			}
		}
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}
