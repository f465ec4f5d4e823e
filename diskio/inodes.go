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

// Inodes have a reserve like bytes (aside.go): empty, numbered files in the log directory. They
// cannot be in a subdirectory, which Apache Kafka would reject. A call that finds no inode takes
// one file, so the others stay out of the reach of other programs.
const (
	// inodePrefix has a character that no topic name has.
	inodePrefix = ".odradek.inode+"
	// inodesAsideMax covers the journals of many shards and the first commit to each partition of
	// the internal topics. A small file system gives only its inodesPart.
	inodesAsideMax = 512
	inodesPart     = 32
)

// inodeReserve is the files from 0 up to held. Any thread may use it.
type inodeReserve struct {
	root int
	// mutex serializes the changes of held.
	mutex sync.Mutex
	held  atomic.Int64
	// out is set from a shortage until the reserve is complete and twice as many inodes are free.
	out atomic.Bool
}

func inodeName(n int64) string { return inodePrefix + strconv.FormatInt(n, 10) }

// find counts the files that an earlier process has left.
func (r *inodeReserve) find(root int) {
	r.root = root
	var stat unix.Stat_t
	for unix.Fstatat(root, inodeName(r.held.Load()), &stat, unix.AT_SYMLINK_NOFOLLOW) == nil {
		r.held.Add(1)
	}
}

// grow adds one file, and reports whether it could.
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

// spend passes the name of the last file to use, which renames or removes it. It reports whether
// there was one and use succeeded.
func (r *inodeReserve) spend(use func(name string) error) bool {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	for ; r.held.Load() > 0; r.held.Add(-1) {
		err := retry(func() error { return use(inodeName(r.held.Load() - 1)) })
		if err == nil {
			r.held.Add(-1)
		}
		if !errors.Is(err, unix.ENOENT) { // an operator has deleted it
			return err == nil
		}
	}
	return false
}

// inodesWanted is the size of the reserve. It is 0 if the file system has no limit, like Btrfs.
func (r Room) inodesWanted() int64 { return min(r.TotalInodes/inodesPart, inodesAsideMax) }

// judgeInodes refills the reserve, and decides whether the disk is out of inodes.
func (a *aside) judgeInodes(r Room) {
	wanted, free := r.inodesWanted(), r.FreeInodes
	for a.inodes.held.Load() < wanted && free > 0 && a.inodes.grow() {
		free--
	}
	if complete := a.inodes.held.Load() >= wanted; complete && free >= 2*wanted {
		a.turnInodes(false)
	} else if free < wanted && r.Free >= r.wanted() { // XFS and ZFS derive inodes from free bytes
		a.turnInodes(true)
	}
}

func (a *aside) turnInodes(out bool) {
	if a.inodes.out.Swap(out) != out {
		a.report()
	}
}

// lacksInodes reports whether a call that creates a name has failed for lack of an inode.
func (a *aside) lacksInodes(err error) bool {
	if !IsFull(err) {
		return false
	}
	if r := spaceOf(a.root); r.TotalInodes == 0 || r.FreeInodes > 0 {
		return false
	}
	a.turnInodes(true)
	return true
}

// create opens a new file. Without a free inode, it renames a file of the reserve. The name is free
// then, or the call would have failed with EEXIST.
func (a *aside) create(name string, flags int) (int, error) {
	fd, err := openBeneath(a.root, name, flags)
	if !a.lacksInodes(err) {
		return fd, err
	}
	rename := func(spare string) error { return unix.Renameat(a.root, spare, a.root, name) }
	if !a.inodes.spend(rename) {
		return -1, errNoInodes
	}
	if fd, err = openBeneath(a.root, name, flags&^(unix.O_CREAT|unix.O_EXCL)); err != nil {
		_ = unix.Unlinkat(a.root, name, 0) // a failed call has no effect
	}
	return fd, err
}

// makeDirTries bounds the files that one directory may cost if another program takes their inodes.
const makeDirTries = 4

// makeDir creates a directory. Without a free inode, it removes a file of the reserve.
func (a *aside) makeDir(name string) error {
	remove := func(spare string) error { return unix.Unlinkat(a.root, spare, 0) }
	for try := 0; ; try++ {
		if err := unix.Mkdirat(a.root, pathOf(name), directoryMode); !a.lacksInodes(err) {
			return err
		}
		if try == makeDirTries || !a.inodes.spend(remove) {
			return errNoInodes
		}
	}
}

var errNoInodes = fmt.Errorf("%w (%w)", env.ErrNoInodes, unix.ENOSPC)

// OutOfInodes implements env.InodeDisk.
func (d *Disk) OutOfInodes() bool { return d.directory.aside.inodes.out.Load() }
