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
		return nil // workers write instead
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

// throughIts writes by the file's way.
func (f *File) throughIts(t *task.Task, p []byte, position int64) error {
	if f.way == WayRing {
		return f.disk.ring.write(t, f, p, position)
	}
	return f.throughWorker(t, p, position)
}

// chooseWay opens the file a second time, past the page cache, if it can.
func (f *File) chooseWay() {
	f.way = max(f.disk.directory.options.Way, WayRing)
	if f.disk.ring == nil {
		f.way = max(f.way, WayDirect)
	}
	if f.way == WayCached {
		return
	}
	// The descriptor's own name in /proc leads to the file whatever has become
	// of its name in the directory.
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
