package diskio

import (
	"errors"
	"fmt"
	"strconv"
	"sync"
	"sync/atomic"

	"golang.org/x/sys/unix"

	"odradek/core/env"
)

// Like disk space (reserve.go), inodes have a reserve. It consists of empty, numbered files
// directly in the log directory, because Apache Kafka would reject an unknown subdirectory. When no
// inode is free, a call that needs one consumes a single reserve file. Releasing the whole reserve
// at once would let other programs take the inodes.
const (
	// inodePrefix starts the name of each reserve file. The + is illegal in topic names, so the names
	// cannot clash with a partition directory.
	inodePrefix = ".odradek.inode+"
	// reserveInodesMax covers the journals of many shards and the first commit to each partition of
	// the internal topics. The reserve takes at most 1/inodesDivisor of all inodes.
	reserveInodesMax = 512
	inodesDivisor    = 32
)

// inodeReserve is the set of files numbered 0 to held-1. It is safe for concurrent use.
type inodeReserve struct {
	root int
	// mutex serializes updates of held.
	mutex sync.Mutex
	held  atomic.Int64
	// out is set when inodes run short. It is cleared once the reserve is refilled and at least twice
	// as many inodes are free as the reserve holds.
	out atomic.Bool
	// uncounted is set if the file system creates files although it reports no free inodes, as some
	// FUSE file systems do.
	uncounted atomic.Bool
}

func inodeName(n int64) string { return inodePrefix + strconv.FormatInt(n, 10) }

// find sets held to the number of reserve files that an earlier process left.
func (r *inodeReserve) find(root int) {
	r.root = root
	var stat unix.Stat_t
	for unix.Fstatat(root, inodeName(r.held.Load()), &stat, unix.AT_SYMLINK_NOFOLLOW) == nil {
		r.held.Add(1)
	}
}

// grow adds one file and reports whether it succeeded.
func (r *inodeReserve) grow() bool {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	fd, err := openBeneath(r.root, inodeName(r.held.Load()), unix.O_RDWR|unix.O_CREAT)
	if err != nil {
		return false
	}
	_ = unix.Close(fd) // it is empty
	r.held.Add(1)
	return true
}

// spend consumes the last reserve file: it passes the file's name to a callback that renames or
// removes it. It reports whether a file was available and the callback succeeded.
func (r *inodeReserve) spend(use func(name string) error) bool {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	for ; r.held.Load() > 0; r.held.Add(-1) {
		err := retry(func() error { return use(inodeName(r.held.Load() - 1)) })
		if err == nil {
			r.held.Add(-1)
		}
		if !errors.Is(err, unix.ENOENT) { // ENOENT: an operator deleted the file; try the next
			return err == nil
		}
	}
	return false
}

// remove deletes one file and reports whether it succeeded.
func (r *inodeReserve) remove() bool {
	return r.spend(func(name string) error { return unix.Unlinkat(r.root, name, 0) })
}

// reserveInodes returns the target size of the inode reserve. It is 0 if the file system has no
// inode limit, like Btrfs.
func (r Space) reserveInodes() int64 { return min(r.TotalInodes/inodesDivisor, reserveInodesMax) }

// checkInodes refills the inode reserve and decides whether the disk is out of inodes.
func (s *spaceReserve) checkInodes(r Space) {
	if r.TotalInodes > 0 {
		uncounted := r.FreeInodes == 0 && s.inodes.grow() && s.inodes.remove()
		s.inodes.uncounted.Store(uncounted)
		if uncounted {
			r.TotalInodes = 0
		}
	}
	wanted, free := r.reserveInodes(), r.FreeInodes
	for s.inodes.held.Load() < wanted && free > 0 && s.inodes.grow() {
		free--
	}
	if complete := s.inodes.held.Load() >= wanted; complete && free >= 2*wanted {
		s.setOutOfInodes(false)
		// The next branch reports an inode shortage only if enough bytes are free, because XFS and ZFS
		// also report few free inodes when they are merely short of bytes.
	} else if free < wanted && r.Free >= r.reserveBytes() {
		s.setOutOfInodes(true)
	}
}

func (s *spaceReserve) setOutOfInodes(out bool) {
	if s.inodes.out.Swap(out) != out {
		s.report()
	}
}

// lacksInodes reports whether a call failed for lack of an inode, and if so records the shortage.
// A user's quota on inodes leaves free ones in the file system, and so counts as a full disk.
func (s *spaceReserve) lacksInodes(err error) bool {
	if !IsFull(err) {
		return false
	}
	if r := volumeUsageOf(s.root); r.TotalInodes == 0 || r.FreeInodes > 0 {
		return false
	}
	s.inodes.uncounted.Store(false)
	s.setOutOfInodes(true)
	return true
}

// create opens a new file. If no inode is free, it renames a reserve file to name instead. The
// rename cannot replace an existing file: if name existed, the open would have failed with EEXIST,
// not for lack of an inode.
func (s *spaceReserve) create(name string, flags int) (int, error) {
	fd, err := openBeneath(s.root, name, flags)
	if !s.lacksInodes(err) {
		return fd, err
	}
	rename := func(spare string) error { return unix.Renameat(s.root, spare, s.root, name) }
	if !s.inodes.spend(rename) {
		return -1, errNoInodes
	}
	if fd, err = openBeneath(s.root, name, flags&^(unix.O_CREAT|unix.O_EXCL)); err != nil {
		_ = unix.Unlinkat(s.root, name, 0) // a failed create must leave no file
	}
	return fd, err
}

// makeDirTries bounds the reserve files spent on one directory if another program keeps taking the
// freed inodes.
const makeDirTries = 4

// makeDir creates a directory. If no inode is free, it deletes a reserve file to free one and
// retries.
func (s *spaceReserve) makeDir(name string) error {
	for try := 0; ; try++ {
		if err := unix.Mkdirat(s.root, pathOf(name), directoryMode); !s.lacksInodes(err) {
			return err
		}
		if try == makeDirTries || !s.inodes.remove() {
			return errNoInodes
		}
	}
}

var errNoInodes = fmt.Errorf("%w (%w)", env.ErrNoInodes, unix.ENOSPC)

// OutOfInodes implements env.Disk.
func (d *Disk) OutOfInodes() bool { return d.directory.reserve.inodes.out.Load() }
