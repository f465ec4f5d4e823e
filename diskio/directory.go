package diskio

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"

	"golang.org/x/sys/unix"

	"odradek/core/task"
)

// Reactor is the event loop to which a Disk delivers completions. netio.Shard implements it.
type Reactor interface {
	// Loop returns the shard's task loop.
	Loop() *task.Loop
	// Watch calls ready on the shard's thread each time fd, an eventfd, is
	// written to.
	Watch(fd int, ready func()) error
	// Post runs fn on the shard's thread, between tasks. Any thread may call it. It returns false if
	// the shard has stopped.
	Post(fn func()) bool
}

// Way is the write method of WriteThrough. The portable backend always uses WayCached.
type Way int

// The write methods, fastest first.
const (
	// WayBest selects the fastest method that the kernel and file system support.
	WayBest Way = iota
	// WayRing uses direct I/O through io_uring.
	WayRing
	// WayDirect uses direct I/O on a worker.
	WayDirect
	// WayCached writes to the page cache and syncs, on a worker.
	WayCached
)

// String returns the method's name.
func (w Way) String() string {
	return [...]string{"best", "io_uring", "direct", "cached"}[w]
}

// Options configure a Directory.
type Options struct {
	// Way is the fastest write method to try.
	Way Way
	// FilesMax is the number of open files at which Create fails, or 0 for no limit. It keeps
	// descriptors available for connections and directories.
	FilesMax int64
	// OpenFiles, if set, counts the open files of all directories that share FilesMax.
	OpenFiles *atomic.Int64
	// ShortReads emulates the non-blocking reads of Linux 5.9 and 5.10, for tests; see short.go.
	ShortReads bool
	// Notify, if set, is called on any thread when the disk becomes full or is no longer full.
	Notify func(Space)
	// NoDescriptors, if set, is called on any thread for each call that fails for lack of a
	// descriptor.
	NoDescriptors func(error)
	// NoReserve skips the reserve files that keep metadata writable on a full disk. It is for
	// short-lived directories.
	NoReserve bool
	// Guarded, if not nil, enables Disk.Guard. While its value is true, a shard stops waiting for a
	// file system call that hangs. With Guarded, the goroutines of the shards must not be locked to
	// their threads.
	Guarded *atomic.Bool
}

// Directory is a log directory that this process has locked. Its methods may be
// called by any thread.
type Directory struct {
	path    string
	options Options
	root    int
	lock    int
	workers *workers
	// closers is a separate pool that closes files if Options.Guarded is set, so that a close does not
	// queue behind syncs.
	closers *workers
	// reclaimer frees the blocks of large deleted files.
	reclaimer *reclaimer
	reserve   *spaceReserve
	tracker   tracker
	// absolutePath is where CheckFiles looks for files, whatever the working directory has become.
	absolutePath    string
	hasStableInodes bool
	// device is the device number of the file system.
	device uint64
	// copiesOnWrite is set on Btrfs.
	copiesOnWrite bool
	// files is the number of open files on all shards.
	files *atomic.Int64
	// exhaustions counts the calls that failed for lack of a descriptor.
	exhaustions atomic.Int64
	// created are the paths that did not exist before Open, innermost first.
	created []string

	mutex    sync.Mutex
	reactors map[*task.Loop]Reactor
	// held are the files whose descriptors are open, and buffers the mappings of Disk.Buffer.
	held    map[*File]bool
	buffers [][]byte
}

// Open creates the log directory if necessary and locks it. It returns *InUseError if the directory
// is already locked.
func Open(path string, options Options) (*Directory, error) {
	options.ShortReads = options.ShortReads || alwaysShortReads
	absolutePath, err := absolute(path)
	if err != nil {
		return nil, fmt.Errorf("open log directory %s: %w", path, err)
	}
	created := missingPaths(path)
	if err := mkdirAllDurable(path); err != nil {
		return nil, fmt.Errorf("create log directory %s: %w", path, err)
	}
	root, err := unix.Open(path, unix.O_RDONLY|unix.O_DIRECTORY|unix.O_CLOEXEC, 0)
	if err != nil {
		return nil, fmt.Errorf("open log directory %s: %w", path, err)
	}
	lock, err := takeLock(root, path)
	if err != nil {
		_ = unix.Close(root) // opened read-only, so no data can be lost
		return nil, err
	}
	_, device := VolumeUsageAt(path)
	return &Directory{
		path: path, options: options, root: root, lock: lock, copiesOnWrite: isBtrfs(root),
		workers: newWorkers(), reclaimer: newReclaimer(), reserve: startReserve(root, options),
		reactors: map[*task.Loop]Reactor{}, held: map[*File]bool{},
		files: cmp.Or(options.OpenFiles, new(atomic.Int64)), created: created,
		closers: newWorkers(), device: device, absolutePath: absolutePath,
		hasStableInodes: hasStableInodes(absolutePath, lock),
	}, nil
}

// absolute is like filepath.Abs, but keeps "..", whose meaning depends on symbolic links.
func absolute(path string) (string, error) {
	if filepath.IsAbs(path) {
		return path, nil
	}
	working, err := unix.Getwd()
	return working + "/" + path, err
}

// missingPaths returns the files and directories that Open would create.
func missingPaths(dir string) (paths []string) {
	note := func(path string) bool {
		_, err := os.Lstat(path)
		if errors.Is(err, os.ErrNotExist) {
			paths = append(paths, path)
		}
		return errors.Is(err, os.ErrNotExist)
	}
	if note(filepath.Join(dir, inodeName(0))) {
		for n := int64(1); n < reserveInodesMax; n++ {
			paths = append(paths, filepath.Join(dir, inodeName(n)))
		}
	}
	note(filepath.Join(dir, reserveName))
	note(filepath.Join(dir, lockName))
	for dir = filepath.Clean(dir); dir != filepath.Dir(dir) && note(dir); {
		dir = filepath.Dir(dir)
	}
	return paths
}

// Space returns the file system's space usage and reports whether it is known.
func (d *Directory) Space() (Space, bool) { return d.reserve.usage() }

// mkdirAllDurable is os.MkdirAll with a sync of each new directory's parent.
func mkdirAllDurable(path string) error {
	if _, err := os.Stat(path); err == nil || !errors.Is(err, os.ErrNotExist) {
		return err
	}
	parentPath := filepath.Dir(filepath.Clean(path))
	if err := mkdirAllDurable(parentPath); err != nil {
		return err
	}
	if err := os.Mkdir(path, directoryMode); err != nil && !errors.Is(err, os.ErrExist) {
		return err
	}
	parent, err := os.Open(parentPath)
	if err != nil {
		return err
	}
	return errors.Join(syncDirectory(int(parent.Fd())), parent.Close())
}

// Path returns the path given to Open.
func (d *Directory) Path() string { return d.path }

// Close waits for the workers and releases the lock. Every Disk must already be closed.
func (d *Directory) Close() error { return d.closeAndRemove(nil) }

// Abandon is like Close, for use after a failed startup. It also removes whatever Open created: the
// lock file, the reserve files and any directory that is still empty.
func (d *Directory) Abandon() error { return d.closeAndRemove(d.created) }

func (d *Directory) closeAndRemove(paths []string) error {
	d.reserve.close()
	d.closers.close()
	d.workers.close()
	d.reclaimer.close()
	// Close the files that are still pinned by cross-shard messages that were never delivered.
	for f := range d.held {
		f.holds.Store(1)
		f.release()
	}
	d.tracker.close()
	for _, buffer := range d.buffers {
		unmapBuffer(buffer)
	}
	for _, path := range paths {
		_ = os.Remove(path) // fails for a directory with contents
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

// reactorOf returns the reactor of the shard that runs t. That need not be the shard that opened
// the file: a shard may prefetch another shard's file to send it to a client.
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

// RaiseDescriptorLimit raises the process's open file limit as far as allowed and returns it. A
// privileged process also raises the hard limit. The portable backend only returns the limit. Each
// connection and segment needs a descriptor, and an index needs one while in use.
func RaiseDescriptorLimit() (uint64, error) {
	var limit unix.Rlimit
	if err := unix.Getrlimit(unix.RLIMIT_NOFILE, &limit); err != nil {
		return 0, fmt.Errorf("read the open file limit: %w", err)
	}
	return raiseLimit(limit)
}
