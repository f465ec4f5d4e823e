//go:build !portable

package diskio

import (
	"encoding/binary"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"
)

// Linux does not report where a cached page came from. A tracked file instead watches for every way
// in which a page can be read from the device, and stops being tracked at the first:
//
//	another process or handle   inotify reports an open; a lease rules out earlier ones
//	a read or a send            cachestat finds a page of the range missing beforehand
//	an append to a partial page the same, for that page; any other write ends tracking
//	readahead                   disabled; an earlier one could resume, so it rules out tracking
//
// A page goes unnoticed if it is evicted in the microseconds between cachestat and the access, or
// within rewriteInterval of an append to it. It is the only one, because there is no readahead.

const (
	// trackedFilesMax limits a Directory's inotify watches, which count towards a limit per user.
	// Beyond it, the oldest file stops being tracked.
	trackedFilesMax = 2048
	// rewriteInterval is how long the page of a file's last write is assumed to stay cached.
	rewriteInterval = 100 * time.Millisecond
)

// tracking is a file's state for Track.
type tracking struct {
	tracked atomic.Bool
	// watch is the inotify watch descriptor. tracker.mutex guards it.
	watch int
	// checkedAt is when checkWrite last looked at the page cache.
	checkedAt time.Time
}

// tracker holds the tracked files of a Directory. Any thread may use it.
type tracker struct {
	mutex sync.Mutex
	// files is indexed by watch descriptor. It is nil until the inotify instance is open.
	files   map[int]*File
	inotify int
	events  [1024]byte
}

// Track implements env.File. It needs cachestat (Linux 6.5) and a local file system.
func (f *File) Track() {
	_, errno := cachePages(f.fd, 0, 1)
	if errno != 0 || f.closed || f.loaded.Load() || !f.disk.directory.tracker.add(f) {
		return
	}
	_, err := unix.FcntlInt(uintptr(f.fd), unix.F_SETLEASE, unix.F_WRLCK) // see soleOwner
	if err == nil {
		_, err = unix.FcntlInt(uintptr(f.fd), unix.F_SETLEASE, unix.F_UNLCK)
	}
	if err != nil {
		f.endTracking()
	}
}

// Tracked implements env.File.
func (f *File) Tracked() bool {
	if f.closed || !f.tracked.Load() {
		return false
	}
	t := &f.disk.directory.tracker
	t.mutex.Lock()
	defer t.mutex.Unlock()
	t.readEvents()
	return f.tracked.Load()
}

// checkRead ends tracking if a read of the range would reach the device, and reports that.
func (f *File) checkRead(position, length int64) (ended bool) {
	if length = min(length, f.Size()-position); !f.tracked.Load() || length <= 0 {
		return false
	}
	if cached, errno := cachePages(f.fd, position, length); errno == 0 &&
		cached >= pagesOf(position, length, pageBytes) {
		return false
	}
	f.endTracking()
	return true
}

// checkWrite ends tracking if a write or truncation at a position may first read a page.
func (f *File) checkWrite(position int64) {
	switch {
	case !f.tracked.Load():
	case position != f.Size():
		f.endTracking()
	case position%pageBytes != 0 && time.Since(f.checkedAt) >= rewriteInterval:
		f.checkedAt = time.Now()
		f.checkRead(position-1, 1)
	}
}

func (f *File) endTracking() {
	if f.tracked.Load() {
		t := &f.disk.directory.tracker
		t.mutex.Lock()
		defer t.mutex.Unlock()
		t.remove(f)
	}
}

// add starts watching a file, and reports whether it could.
func (t *tracker) add(f *File) bool {
	if !t.prepareWatch() {
		return false
	}
	// These calls may hang with the file system, so they must not hold the mutex.
	watch, err := unix.InotifyAddWatch(t.inotify, fmt.Sprintf("/proc/self/fd/%d", f.fd),
		unix.IN_OPEN|unix.IN_MASK_CREATE)
	if err != nil {
		return false
	}
	err = unix.Fadvise(f.fd, 0, 0, unix.FADV_RANDOM)
	t.mutex.Lock()
	defer t.mutex.Unlock()
	t.files[watch], f.watch = f, watch
	if f.tracked.Store(true); err != nil {
		t.remove(f)
	}
	return err == nil
}

// prepareWatch prepares the inotify instance for another watch, and reports whether it could.
func (t *tracker) prepareWatch() bool {
	t.mutex.Lock()
	defer t.mutex.Unlock()
	if t.files == nil {
		fd, err := unix.InotifyInit1(unix.IN_NONBLOCK | unix.IN_CLOEXEC)
		if err != nil {
			return false
		}
		t.inotify, t.files = fd, map[int]*File{}
	}
	if t.readEvents(); len(t.files) >= trackedFilesMax {
		t.remove(t.files[slices.Min(slices.Collect(maps.Keys(t.files)))])
	}
	return true
}

// remove ends the tracking of a file. The caller holds the mutex.
func (t *tracker) remove(f *File) {
	if f.tracked.Swap(false) {
		delete(t.files, f.watch)
		_, _ = unix.InotifyRmWatch(t.inotify, uint32(f.watch)) // fails only if it is already gone
		_ = unix.Fadvise(f.fd, 0, 0, unix.FADV_NORMAL)         // only restores readahead
	}
}

// readEvents ends the tracking of the files that have had an event. The caller holds the mutex.
func (t *tracker) readEvents() {
	for {
		n, err := unix.Read(t.inotify, t.events[:])
		if err == unix.EAGAIN {
			return
		}
		lost := err != nil
		// The events of a watched file have no name, so they all have the same size.
		for at := 0; at+unix.SizeofInotifyEvent <= n; at += unix.SizeofInotifyEvent {
			watch := int(int32(binary.NativeEndian.Uint32(t.events[at:])))
			if f := t.files[watch]; f != nil {
				t.remove(f)
			}
			lost = lost || watch < 0 // the queue overflowed
		}
		if lost {
			for _, f := range t.files {
				t.remove(f)
			}
			return
		}
	}
}

func (t *tracker) close() {
	if t.files != nil {
		_ = unix.Close(t.inotify) // holds no data
	}
}
