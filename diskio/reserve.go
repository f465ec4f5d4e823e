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

// On a full disk, the node rejects new records, but must still be able to start, commit offsets and
// delete data. A reserve file holds some space for that. The first call that finds the disk full
// deletes the file and is retried. The file is recreated once twice its size is free.
//
//	| other files | reserve file | free space |
//
// The disk counts as full when the reserve has been released or the free space is smaller than the
// reserve. The second condition is needed because other programs may fill the disk too, and some
// file systems do not honour reserved space.
const (
	reserveName = "odradek.room-kept-aside"
	// reserveBytesMax covers the writes of a node that is rejecting records: metadata, committed
	// offsets and startup snapshots. The reserve takes at most 1/reserveDivisor of the disk.
	reserveBytesMax = 64 << 20
	reserveDivisor  = 64
	// noiseWriteBytes is the write size of fillWithNoise.
	noiseWriteBytes = 1 << 20
	// checkIntervalMin and checkIntervalMax bound the interval between free space checks. Within these
	// bounds, the interval is the time in which writes at fillBytesPerSecond would fill the disk.
	checkIntervalMin   = 50 * time.Millisecond
	checkIntervalMax   = time.Second
	fillBytesPerSecond = 4 << 30
	// releaseGrace is the period after the deletion of the reserve file during which a call that finds
	// the disk full is still retried. Such a call may have started before the space was freed.
	releaseGrace = time.Second
)

// Space describes the space usage of a log directory's file system.
type Space struct {
	// Free is the number of bytes available to this process, excluding the reserve. Total is the size
	// of the file system.
	Free, Total int64
	// Reserved is the part of Total that the file system keeps for privileged users.
	Reserved int64
	// Reserve is the current size of the reserve in bytes. It is 0 after the reserve file was deleted
	// to free space.
	Reserve int64
	// Full is set while new records are rejected for lack of bytes or inodes.
	Full bool
	// FreeInodes, TotalInodes and ReserveInodes are the corresponding inode counts. TotalInodes is 0
	// if the file system has no limit, or reports no plausible counts.
	FreeInodes, TotalInodes, ReserveInodes int64
	// OutOfInodes is set while an inode shortage causes Full.
	OutOfInodes bool
}

// spaceReserve holds bytes and inodes for the operations that must succeed on a full disk.
type spaceReserve struct {
	root     int
	onChange func(Space)
	// full is set while the disk is short of bytes.
	full   atomic.Bool
	inodes inodeReserve

	// mutex guards held and released.
	mutex    sync.Mutex
	held     int64
	released time.Time

	stop    chan struct{}
	running sync.WaitGroup
}

// startReserve returns the directory's reserve. Unless Options.NoReserve is set, it starts the
// goroutine that allocates and monitors it.
func startReserve(root int, options Options) *spaceReserve {
	a := findReserve(root, options.Notify)
	if !options.NoReserve {
		a.running.Go(a.monitor) // exits on close
	}
	return a
}

// findReserve returns the reserve as an earlier process left it.
func findReserve(root int, onChange func(Space)) *spaceReserve {
	a := &spaceReserve{root: root, onChange: onChange, stop: make(chan struct{})}
	a.inodes.find(root)
	var stat unix.Stat_t
	if err := unix.Fstatat(root, reserveName, &stat, unix.AT_SYMLINK_NOFOLLOW); err == nil {
		a.held = stat.Blocks * 512
	}
	return a
}

// close stops monitoring. It keeps the file, which the next startup may need.
func (s *spaceReserve) close() {
	close(s.stop)
	s.running.Wait()
}

// monitor calls check periodically until close.
func (s *spaceReserve) monitor() {
	for {
		select {
		case <-s.stop:
			return
		case <-time.After(s.check()):
		}
	}
}

// check updates the reserve from the current free space, and returns the delay until the next
// check.
func (s *spaceReserve) check() time.Duration {
	usage, ok := s.usage()
	s.checkBytes(usage)
	s.checkInodes(usage)
	if !ok {
		return checkIntervalMax
	}
	wait := time.Duration(float64(usage.Free) / fillBytesPerSecond * float64(time.Second))
	return min(max(wait, checkIntervalMin), checkIntervalMax)
}

// usage returns the file system's usage and reports whether its size is known. Unknown figures are
// 0. They need no reserve, and so end any shortage.
func (s *spaceReserve) usage() (Space, bool) {
	u := volumeUsageOf(s.root)
	r := Space{Free: u.Free, Total: u.Total, Reserved: u.Reserved}
	if u.FreeInodes > 0 || !s.inodes.uncounted.Load() {
		r.FreeInodes, r.TotalInodes = u.FreeInodes, u.TotalInodes
	}
	r.ReserveInodes, r.OutOfInodes = s.inodes.held.Load(), s.inodes.out.Load()
	s.mutex.Lock()
	defer s.mutex.Unlock()
	r.Reserve, r.Full = s.held, s.full.Load() || r.OutOfInodes
	return r, r.Total > 0
}

// reserveBytes returns the target size of the reserve for this disk.
func (r Space) reserveBytes() int64 {
	return min(r.Total/reserveDivisor, reserveBytesMax) &^ (env.BlockSize - 1)
}

// checkBytes reallocates the reserve if there is enough space, and updates s.full. The disk becomes
// full when the free space falls below the reserve's size, and recovers at twice that size.
func (s *spaceReserve) checkBytes(r Space) {
	wanted := r.reserveBytes()
	if r.Reserve < wanted/2 && r.Free >= 2*wanted && s.allocateFile(wanted) == nil {
		r.Reserve, r.Free = wanted, r.Free-wanted
	}
	switch {
	case r.Free < wanted:
		s.setFull(true)
	case r.Free >= 2*wanted && r.Reserve >= wanted/2:
		s.setFull(false)
	}
}

// setFull updates s.full and reports a change to onChange.
func (s *spaceReserve) setFull(full bool) {
	if s.full.Swap(full) != full {
		s.report()
	}
}

func (s *spaceReserve) report() {
	if s.onChange != nil {
		usage, _ := s.usage()
		s.onChange(usage)
	}
}

// allocateFile creates the reserve file. If the file system cannot preallocate, or stores zeros
// without using space, the file is filled with incompressible data.
func (s *spaceReserve) allocateFile(size int64) error {
	_ = unix.Unlinkat(s.root, reserveName, 0) // discard a partial file
	fd, err := openBeneath(s.root, reserveName, unix.O_RDWR|unix.O_CREAT|unix.O_EXCL)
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
		err = syncDirectory(s.root)
	}
	err = errors.Join(err, unix.Close(fd))
	if err != nil {
		_ = unix.Unlinkat(s.root, reserveName, 0) // a later check retries
		return err
	}
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.held = size
	return nil
}

func fillWithNoise(fd int, size int64) error {
	noise := make([]byte, noiseWriteBytes)
	source := rand.NewChaCha8([32]byte{})
	for at := int64(0); at < size; at += int64(len(noise)) {
		_, _ = source.Read(noise) // never fails
		if err := writeAll(fd, noise[:min(int64(len(noise)), size-at)], at); err != nil {
			return err
		}
	}
	return nil
}

// release deletes the reserve file after a call has found the disk full, and reports whether to
// retry the call. Any thread may call it. It may block on the device.
func (s *spaceReserve) release() bool {
	s.mutex.Lock()
	if s.held == 0 {
		defer s.mutex.Unlock()
		return time.Since(s.released) < releaseGrace
	}
	err := unix.Unlinkat(s.root, reserveName, 0)
	s.held, s.released = 0, time.Now()
	s.mutex.Unlock()
	s.setFull(true)
	return err == nil
}

// shouldRetry reports whether to retry a failed call. If the disk is full, it deletes the reserve
// file after the call's first failure. After the second, it makes the file system commit the
// deletion, so that the freed blocks become usable. tries counts the call's failures.
func (s *spaceReserve) shouldRetry(err error, tries *int) bool {
	if !IsFull(err) || errors.Is(err, env.ErrNoInodes) {
		return false
	}
	*tries++
	switch *tries {
	case 1:
		return s.release()
	case 2:
		return retry(func() error { return commitFreedSpace(s.root) }) == nil
	}
	return false
}

// retryIfFull runs call, and retries it with the reserve's space if the disk is full.
func (s *spaceReserve) retryIfFull(call func() error) error {
	tries := 0
	for {
		if err := retry(call); !s.shouldRetry(err, &tries) {
			return err
		}
	}
}

// String returns a log message that describes the disk's state.
func (r Space) String() string {
	const mib = 1 << 20
	if r.OutOfInodes {
		return fmt.Sprintf("the disk is out of inodes: %d of %d free and %d reserved, with %d MiB "+
			"free; new records are rejected until files are deleted",
			r.FreeInodes, r.TotalInodes, r.ReserveInodes, r.Free/mib)
	}
	if r.Full {
		return fmt.Sprintf("the disk is full: %d MiB free and %d MiB reserved; new records are "+
			"rejected until space is freed", r.Free/mib, r.Reserve/mib)
	}
	return fmt.Sprintf("the disk is no longer full: %d MiB free", r.Free/mib)
}
