//go:build !portable

package diskio

import (
	"fmt"

	"golang.org/x/sys/unix"

	"odradek/core/task"
)

// openRing sets up io_uring, if the kernel allows it.
func (d *Disk) openRing() error {
	ring, err := newRing()
	if err != nil {
		return nil // not an error: writes fall back to the workers
	}
	if err := d.reactor.Watch(ring.eventfd, ring.reap); err != nil {
		ring.close()
		return err
	}
	d.ring = ring
	return nil
}

func (d *Disk) closeRing() {
	if d.ring != nil {
		d.ring.close()
	}
}

// writeDurably writes with the file's chosen method.
func (f *File) writeDurably(t *task.Task, p []byte, position int64) error {
	if f.way == WayRing {
		return f.disk.ring.write(t, f, p, position)
	}
	return f.writeOnWorker(t, p, position)
}

// chooseWay selects the write method, and reopens the file for direct I/O if possible.
func (f *File) chooseWay() {
	f.way = max(f.disk.directory.options.Way, WayRing)
	if f.disk.ring == nil {
		f.way = max(f.way, WayDirect)
	}
	if f.way == WayCached {
		return
	}
	// Reopen the file through /proc, which works even if it has been renamed or deleted.
	flags := unix.O_RDWR | unix.O_DIRECT | unix.O_CLOEXEC
	if f.disk.directory.copiesOnWrite {
		f.way, f.synced = WayDirect, true
	} else {
		flags |= unix.O_DSYNC
	}
	direct, err := unix.Open(fmt.Sprintf("/proc/self/fd/%d", f.fd), flags, 0)
	if err != nil {
		f.way = WayCached
		return
	}
	f.direct = direct
}
