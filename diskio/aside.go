package diskio

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"odradek/core/env"
)

// A full disk refuses new records, and nothing else: a node still has to start, to commit, to
// delete. So a file keeps some room aside. The first call that finds the disk full has it
// removed, and is done again; the file is made anew when there is room for it and as much
// again. Meanwhile, and as soon as less than that is left, Full says so.
//
//	| other files | asideName | room left |      Full: the file had to go, or the room left
//	              |<- aside ->|                  is less than the file takes
//
// Other programs may fill the disk, and some file systems give room away that was reserved.
const (
	asideName = "odradek.room-kept-aside"
	// asideBytesMax is for what a node writes while it refuses records: metadata, committed
	// offsets, the snapshots of a start. A small disk gives its asidePart alone.
	asideBytesMax = 64 << 20
	asidePart     = 64
	// asideWriteBytes is how much is written at a time where reserving takes no room.
	asideWriteBytes = 1 << 20
	// lookEveryMin and lookEveryMax are how often the room left is looked at: the less there
	// is, the sooner, as if writersBytesPerSecond came in all the time.
	lookEveryMin          = 50 * time.Millisecond
	lookEveryMax          = time.Second
	writersBytesPerSecond = 4 << 30
	// releasedLately is how long after the file was removed a call may still find the disk
	// full because it began before.
	releasedLately = time.Second
)

// Room is what a log directory's file system has left.
type Room struct {
	// Free is what it has for this process, without what is kept aside; Total its size.
	Free, Total int64
	// Aside is how many bytes are kept aside now, 0 when they were given up.
	Aside int64
	// Full is set while new records are refused, for lack of bytes or of inodes.
	Full bool
	// FreeInodes, TotalInodes and AsideInodes are the same for inodes. TotalInodes is 0 if the file
	// system has no limit.
	FreeInodes, TotalInodes, AsideInodes int64
	// OutOfInodes is set while inodes are a reason for Full.
	OutOfInodes bool
}

// aside keeps room for what must go on when the disk is full.
type aside struct {
	root int
	tell func(Room)
	// full is set for lack of bytes.
	full   atomic.Bool
	inodes inodeReserve

	// mutex guards held and released.
	mutex    sync.Mutex
	held     int64
	released time.Time

	over    chan struct{}
	running sync.WaitGroup
}

// keepAside takes the room, if there is any, and looks after it until close.
func keepAside(root int, options Options) *aside {
	a := findAside(root, options.Tell)
	if !options.NoReserve {
		a.running.Go(a.look) // ends with close
	}
	return a
}

// findAside finds what an earlier process kept aside.
func findAside(root int, tell func(Room)) *aside {
	a := &aside{root: root, tell: tell, over: make(chan struct{})}
	a.inodes.find(root)
	var stat unix.Stat_t
	if err := unix.Fstatat(root, asideName, &stat, unix.AT_SYMLINK_NOFOLLOW); err == nil {
		a.held = stat.Blocks * 512
	}
	return a
}

// close leaves the file where it is: the next start may need it.
func (a *aside) close() {
	close(a.over)
	a.running.Wait()
}

// look sees again and again how much room there is.
func (a *aside) look() {
	for {
		select {
		case <-a.over:
			return
		case <-time.After(a.lookOnce()):
		}
	}
}

// lookOnce sees how much room there is, and returns when to look again.
func (a *aside) lookOnce() time.Duration {
	room, ok := a.room()
	if !ok {
		return lookEveryMax
	}
	a.judge(room)
	a.judgeInodes(room)
	wait := time.Duration(float64(room.Free) / writersBytesPerSecond * float64(time.Second))
	return min(max(wait, lookEveryMin), lookEveryMax)
}

// room is what the file system says; false if it doesn't.
func (a *aside) room() (Room, bool) {
	r := spaceOf(a.root)
	if r.Total == 0 {
		return Room{}, false
	}
	r.AsideInodes, r.OutOfInodes = a.inodes.held.Load(), a.inodes.out.Load()
	a.mutex.Lock()
	defer a.mutex.Unlock()
	r.Aside, r.Full = a.held, a.full.Load() || r.OutOfInodes
	return r, true
}

// wanted is how much is kept aside of a disk.
func (r Room) wanted() int64 {
	return min(r.Total/asidePart, asideBytesMax) &^ (env.BlockSize - 1)
}

// judge takes the room that was given up again, when there is enough, and says whether the
// disk is full.
func (a *aside) judge(r Room) {
	wanted := r.wanted()
	if r.Aside < wanted/2 && r.Free >= 2*wanted && a.take(wanted) == nil {
		r.Aside, r.Free = wanted, r.Free-wanted
	}
	switch {
	case r.Free < wanted:
		a.turn(true)
	case r.Free >= 2*wanted && r.Aside >= wanted/2:
		a.turn(false)
	}
}

// turn says that the disk is full, or no longer.
func (a *aside) turn(full bool) {
	if a.full.Swap(full) != full {
		a.report()
	}
}

func (a *aside) report() {
	if room, ok := a.room(); ok && a.tell != nil {
		a.tell(room)
	}
}

// take makes the file. Where a file system reserves nothing, or stores what is all zeros in no
// room, it is written with what can't be made smaller.
func (a *aside) take(size int64) error {
	_ = unix.Unlinkat(a.root, asideName, 0) // a part of one is none
	fd, err := openBeneath(a.root, asideName, unix.O_RDWR|unix.O_CREAT|unix.O_EXCL)
	if err != nil {
		return err
	}
	var stat unix.Stat_t
	err = retry(func() error { return allocate(fd, 0, size) })
	if err == nil {
		err = unix.Fstat(fd, &stat)
	}
	if errors.Is(err, errors.ErrUnsupported) || err == nil && stat.Blocks*512 < size {
		err = fillWithNoise(fd, size)
	}
	if err == nil {
		err = retry(func() error { return syncFile(fd) })
	}
	if err == nil {
		err = retry(func() error { return syncFile(a.root) })
	}
	err = errors.Join(err, unix.Close(fd))
	if err != nil {
		_ = unix.Unlinkat(a.root, asideName, 0) // it is tried again
		return err
	}
	a.mutex.Lock()
	defer a.mutex.Unlock()
	a.held = size
	return nil
}

func fillWithNoise(fd int, size int64) error {
	noise := make([]byte, asideWriteBytes)
	source := rand.NewChaCha8([32]byte{})
	for at := int64(0); at < size; at += int64(len(noise)) {
		_, _ = source.Read(noise) // it always fills all
		if err := writeAll(fd, noise[:min(int64(len(noise)), size-at)], at); err != nil {
			return err
		}
	}
	return nil
}

// release gives the room up for a call that found the disk full, and reports whether it is
// worth doing again. Any thread may call it; the file system waits for the device.
func (a *aside) release() bool {
	a.mutex.Lock()
	if a.held == 0 {
		defer a.mutex.Unlock()
		return time.Since(a.released) < releasedLately
	}
	err := unix.Unlinkat(a.root, asideName, 0)
	a.held, a.released = 0, time.Now()
	a.mutex.Unlock()
	a.turn(true)
	return err == nil
}

// again reports whether a call is to be done again that has failed: with what was kept
// aside, when the disk is full, and once more when the file system has noted that this is
// free. tries counts the failures of the call.
func (a *aside) again(err error, tries *int) bool {
	if !IsFull(err) || errors.Is(err, env.ErrNoInodes) {
		return false
	}
	*tries++
	switch *tries {
	case 1:
		return a.release()
	case 2:
		return retry(func() error { return commitFreedSpace(a.root) }) == nil
	}
	return false
}

// withRoom does what may find the disk full, again where that helps.
func (a *aside) withRoom(call func() error) error {
	tries := 0
	for {
		if err := retry(call); !a.again(err, &tries) {
			return err
		}
	}
}

// String is for the log.
func (r Room) String() string {
	const mib = 1 << 20
	if r.OutOfInodes {
		return fmt.Sprintf("the disk is out of inodes: %d of %d free and %d reserved, with %d MiB "+
			"free; new records are rejected until files are deleted",
			r.FreeInodes, r.TotalInodes, r.AsideInodes, r.Free/mib)
	}
	if r.Full {
		return fmt.Sprintf("the disk is full: %d MiB free and %d MiB reserved; new records are "+
			"rejected until space is freed", r.Free/mib, r.Aside/mib)
	}
	return fmt.Sprintf("the disk is no longer full: %d MiB free", r.Free/mib)
}
