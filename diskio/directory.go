package diskio

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"

	"golang.org/x/sys/unix"

	"odradek/core/task"
)

// Reactor is what a Disk needs of whoever drives its shard. A shard of netio is
// one.
type Reactor interface {
	// Loop is the shard's loop of tasks.
	Loop() *task.Loop
	// Watch calls ready on the shard's thread each time fd, an eventfd, is
	// written to.
	Watch(fd int, ready func()) error
	// Post runs fn on the shard's thread, between tasks. Any thread may call
	// it. It reports false when the shard has ended.
	Post(fn func()) bool
}

// Way is how WriteThrough reaches the device.
type Way int

// The ways, best first.
const (
	// WayBest takes the best that the kernel and the file system allow.
	WayBest Way = iota
	// WayRing submits to io_uring and sleeps.
	WayRing
	// WayDirect writes past the page cache, on a worker.
	WayDirect
	// WayCached writes to the page cache and syncs, on a worker.
	WayCached
)

// String names a way, for logs and tests.
func (w Way) String() string {
	return [...]string{"best", "io_uring", "direct", "cached"}[w]
}

// Options change how a directory is used.
type Options struct {
	// Way caps how WriteThrough reaches the device: a better way than this is
	// not tried.
	Way Way
	// FilesMax is how many files may be open before Create makes no more; 0 is no
	// limit. Connections and directories need descriptors, too, and a node without
	// any left can do nothing that it must.
	FilesMax int64
	// ShortReads has reads of memory answer as on Linux 5.9 and 5.10: see short.go. For tests.
	ShortReads bool
	// Tell, when set, is called by any thread when the disk is full and when it has room again.
	Tell func(Room)
	// NoReserve skips the reserve file that keeps metadata writable on a full disk. It is for
	// short-lived directories.
	NoReserve bool
}

// Directory is a log directory that this process has locked. Its methods may be
// called by any thread.
type Directory struct {
	path    string
	options Options
	root    int
	lock    int
	workers *workers
	// reclaimer has what is left of large files that were removed.
	reclaimer *reclaimer
	aside     *aside
	// copiesOnWrite is set on file systems that never write to a block in use.
	copiesOnWrite bool
	// files is how many files of all disks are open.
	files atomic.Int64

	mutex    sync.Mutex
	reactors map[*task.Loop]Reactor
	// held are the files whose descriptors are open, and buffers the mappings of Disk.Buffer.
	held    map[*File]bool
	buffers [][]byte
}

// Open makes the log directory if it is missing and takes its lock. Errors are
// sentences for a person; *InUseError when another process has it.
func Open(path string, options Options) (*Directory, error) {
	options.ShortReads = options.ShortReads || alwaysShortReads
	if err := makeDurably(path); err != nil {
		return nil, fmt.Errorf("make log directory %s: %w", path, err)
	}
	root, err := unix.Open(path, unix.O_RDONLY|unix.O_DIRECTORY|unix.O_CLOEXEC, 0)
	if err != nil {
		return nil, fmt.Errorf("open log directory %s: %w", path, err)
	}
	lock, err := takeLock(root, path)
	if err != nil {
		_ = unix.Close(root) // nothing was written through it
		return nil, err
	}
	return &Directory{
		path: path, options: options, root: root, lock: lock, copiesOnWrite: isBtrfs(root),
		workers: newWorkers(), reclaimer: newReclaimer(), aside: keepAside(root, options),
		reactors: map[*task.Loop]Reactor{}, held: map[*File]bool{},
	}, nil
}

// Room is what the file system has left; false where it does not say.
func (d *Directory) Room() (Room, bool) { return d.aside.room() }

// makeDurably makes a directory, and those above it, that outlive a power loss.
func makeDurably(path string) error {
	if _, err := os.Stat(path); err == nil || !errors.Is(err, os.ErrNotExist) {
		return err
	}
	above := filepath.Dir(filepath.Clean(path))
	if err := makeDurably(above); err != nil {
		return err
	}
	if err := os.Mkdir(path, directoryMode); err != nil && !errors.Is(err, os.ErrExist) {
		return err
	}
	parent, err := os.Open(above)
	if err != nil {
		return err
	}
	return errors.Join(parent.Sync(), parent.Close())
}

// Path is where the directory is.
func (d *Directory) Path() string { return d.path }

// Close waits for the workers and gives the lock up. Every Disk was closed
// before.
func (d *Directory) Close() error {
	d.aside.close()
	d.workers.close()
	d.reclaimer.close()
	for f := range d.held { // pinned by messages between shards that were never delivered
		f.holds.Store(1)
		f.letGo()
	}
	for _, buffer := range d.buffers {
		unmapBuffer(buffer)
	}
	return errors.Join(unix.Close(d.root), unix.Close(d.lock))
}

// setHeld records whether a file's descriptor is open.
func (d *Directory) setHeld(f *File, held bool) {
	d.mutex.Lock()
	defer d.mutex.Unlock()
	if held {
		d.held[f] = true
	} else {
		delete(d.held, f)
	}
}

// reactorOf finds the thread a task lives on: not always that of the file's
// disk, since a shard may send another's file.
func (d *Directory) reactorOf(t *task.Task) Reactor {
	d.mutex.Lock()
	defer d.mutex.Unlock()
	return d.reactors[t.Loop()]
}

func (d *Directory) register(r Reactor) {
	d.mutex.Lock()
	defer d.mutex.Unlock()
	d.reactors[r.Loop()] = r
}

func (d *Directory) unregister(r Reactor) {
	d.mutex.Lock()
	defer d.mutex.Unlock()
	delete(d.reactors, r.Loop())
}

// descriptorsMax is the default of fs.nr_open on Linux.
const descriptorsMax = 1 << 20

// RaiseDescriptorLimit allows this process as many open files as it may have,
// and returns how many those are: connections and segments each need one, indexes
// only while they are used. A privileged process also lifts its own ceiling.
func RaiseDescriptorLimit() (uint64, error) {
	var limit unix.Rlimit
	if err := unix.Getrlimit(unix.RLIMIT_NOFILE, &limit); err != nil {
		return 0, fmt.Errorf("read the limit of open files: %w", err)
	}
	return raiseLimit(limit)
}
