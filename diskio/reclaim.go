package diskio

import (
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

// A removed file gives its blocks back when its last descriptor is closed. Where the file
// system tells the device of it (mount option discard), that keeps the device busy for as
// long as it takes, and every commit behind it: closing a segment of 1 GiB held up writes of
// 4 KiB for .4 s, on a disk that takes .8 s for the whole. So a large file is cut down in
// small steps first, with a pause as long as each step took: then the longest wait was 12 ms,
// and the whole took 2.2 s.
const (
	// reclaimStepBytes is how much is given back at a time. A file is cut at multiples of
	// it alone: the kernel fills the rest of a page that is cut with zeros, and a socket may
	// still have that page to send. Pages of the cache are up to 2 MiB long, where the small
	// ones have 4 KiB.
	reclaimStepBytes = 4 << 20
	// reclaimWaitingMax bounds the descriptors that wait for their turn. What comes when
	// there are as many is closed as it is.
	reclaimWaitingMax = 256
)

// reclaimer gives the blocks of large removed files back, one file after the other.
type reclaimer struct {
	mutex sync.Mutex
	// waiting are the descriptors of removed files that nobody else has open.
	waiting []int
	// working is set while a goroutine looks after them.
	working bool
	running sync.WaitGroup
	// over is closed when there is no time for pauses any more.
	over chan struct{}
}

func newReclaimer() *reclaimer { return &reclaimer{over: make(chan struct{})} }

// free closes a descriptor that may be the last of a removed file. It may wait for the
// device: a worker calls it.
func (r *reclaimer) free(fd int) {
	var stat unix.Stat_t
	err := unix.Fstat(fd, &stat)
	large := err == nil && stat.Nlink == 0 && stat.Mode&unix.S_IFMT == unix.S_IFREG &&
		stat.Size > reclaimStepBytes && unix.Getpagesize() == pageBytes
	if large {
		fd, large = soleOwner(fd)
	}
	if !large || !r.queue(fd) {
		_ = unix.Close(fd) // nothing is written on close of a local file
	}
}

// queue reports whether a descriptor will be looked after.
func (r *reclaimer) queue(fd int) bool {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	if len(r.waiting) >= reclaimWaitingMax {
		return false
	}
	r.waiting = append(r.waiting, fd)
	if !r.working {
		r.working = true
		r.running.Go(r.work) // ends when nothing waits
	}
	return true
}

func (r *reclaimer) work() {
	for {
		r.mutex.Lock()
		if len(r.waiting) == 0 {
			r.working = false
			r.mutex.Unlock()
			return
		}
		fd := r.waiting[0]
		r.waiting = r.waiting[1:]
		r.mutex.Unlock()
		cutDown(fd, r.pause)
		_ = unix.Close(fd) // nothing is written on close of a local file
	}
}

// cutDown cuts a file step by step, as long as the pause after each allows.
func cutDown(fd int, pause func(time.Duration) bool) {
	var stat unix.Stat_t
	if unix.Fstat(fd, &stat) != nil {
		return
	}
	last := (stat.Size - 1) / reclaimStepBytes * reclaimStepBytes
	for size := last; size > 0; size -= reclaimStepBytes {
		begin := time.Now()
		err := retry(func() error { return unix.Ftruncate(fd, size) })
		if err != nil || !pause(time.Since(begin)) {
			return // closing it does the same
		}
	}
}

// pause leaves the device to others for a while; false means that the process has none.
func (r *reclaimer) pause(length time.Duration) bool {
	select {
	case <-r.over:
		return false
	case <-time.After(length):
		return true
	}
}

// close gives the rest back without a pause, and waits for it. No free comes after.
func (r *reclaimer) close() {
	close(r.over)
	r.running.Wait()
}
