package diskio

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"

	"golang.org/x/sys/unix"

	"odradek/core/assert"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
)

// vectorsMax is the maximum number of buffers that WriteVector passes to one system call.
const vectorsMax = 256

// Disk implements env.Disk for one shard. Only that shard's thread may use it.
type Disk struct {
	directory *Directory
	reactor   Reactor
	backend
	// runner makes the calls that may hang. It is nil unless Options.Guarded is set.
	runner *runner
	// hasCommitted is set by the first WriteThrough, and disables readahead.
	hasCommitted bool
	// files are the open handles, so that Close can close them.
	files []*File
	// reserved is the result of ReservedBytes. Space may run on another thread.
	reserved atomic.Int64
}

// Disk returns a shard's handle for the directory. Call it on the shard's thread.
func (d *Directory) Disk(r Reactor) (*Disk, error) {
	disk := &Disk{directory: d, reactor: r}
	if d.guarded() {
		disk.runner = &runner{reactor: r, enabled: d.options.Guarded, tick: watchTick}
	}
	if d.options.Way <= WayRing {
		if err := disk.openRing(); err != nil {
			return nil, err
		}
	}
	d.register(r)
	return disk, nil
}

// Close waits for in-flight writes and closes the remaining files. The shard's tasks must have
// exited.
func (d *Disk) Close() {
	if d.runner != nil {
		d.runner.close()
	}
	d.closeRing()
	for len(d.files) > 0 {
		_ = d.files[len(d.files)-1].Close() // never fails
	}
	d.directory.unregister(d.reactor)
}

// Create creates an empty file. It fails if the file exists.
func (d *Disk) Create(name string) (env.File, error) {
	if err := d.directory.checkFilesMax(); err != nil {
		return nil, fmt.Errorf("create %s: %w", name, err)
	}
	return d.open(name, "create", unix.O_RDWR|unix.O_CREAT|unix.O_EXCL)
}

// Open opens an existing file. It falls back to read-only access, because Apache Kafka creates its
// metadata snapshots read-only.
func (d *Disk) Open(name string) (env.File, error) {
	file, err := d.open(name, "open", unix.O_RDWR)
	if errors.Is(err, unix.EACCES) {
		return d.open(name, "open", unix.O_RDONLY)
	}
	return file, err
}

func (d *Disk) open(name, verb string, flags int) (env.File, error) {
	if err := checkName(name); err != nil {
		return nil, fmt.Errorf("%s %q: %w", verb, name, err)
	}
	var fd int
	err := d.directory.reserve.retryIfFull(func() (err error) {
		if flags&unix.O_CREAT != 0 {
			fd, err = d.directory.reserve.create(name, flags)
		} else {
			fd, err = openBeneath(d.directory.root, name, flags)
		}
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("%s %s: %w", verb, name, d.directory.openError(err))
	}
	var stat unix.Stat_t
	if err := unix.Fstat(fd, &stat); err != nil {
		_ = unix.Close(fd) // nothing was written, so the error does not matter
		return nil, fmt.Errorf("%s %s: %w", verb, name, classify(err))
	}
	f := &File{disk: d, name: name, fd: fd, index: len(d.files)}
	if d.runner != nil {
		skipAccessTimes(fd)
		f.readsBlock = lacksNowait(fd)
	}
	f.size.Store(stat.Size)
	f.hadHeader.Store(stat.Size == 0) // this handle writes it
	f.holds.Store(1)
	f.loaded.Store(flags&unix.O_CREAT == 0)
	d.directory.setHeld(f, true)
	d.files = append(d.files, f)
	d.directory.files.Add(1)
	return f, nil
}

// drop removes a handle from d.files.
func (d *Disk) drop(f *File) {
	last := d.files[len(d.files)-1]
	assert.That(d.files[f.index] == f, "a file's index matches its position in the disk")
	d.files[f.index], last.index = last, f.index
	d.files[len(d.files)-1] = nil
	d.files = d.files[:len(d.files)-1]
	d.directory.files.Add(-1)
}

// Rename renames a file or directory, replacing an existing file.
func (d *Disk) Rename(from, to string) error {
	err := errors.Join(checkName(from), checkName(to))
	if err == nil {
		root := d.directory.root
		err = classify(d.directory.reserve.retryIfFull(func() error {
			return unix.Renameat(root, pathOf(from), root, pathOf(to))
		}))
	}
	if err != nil {
		return fmt.Errorf("rename %s to %s: %w", from, to, err)
	}
	return nil
}

// Remove deletes a file or an empty directory. Freeing the blocks is slow, so a worker does it.
func (d *Disk) Remove(name string) error {
	if err := checkName(name); err != nil {
		return fmt.Errorf("remove %q: %w", name, err)
	}
	root := d.directory.root
	held, heldErr := -1, error(env.ErrNoDescriptors)
	if d.directory.mayHoldDeleted() {
		held, heldErr = openBeneath(root, name, openToHold|unix.O_NOFOLLOW)
	}
	err := d.directory.reserve.retryIfFull(func() error { return unlink(root, pathOf(name)) })
	if heldErr == nil {
		d.directory.closeOnWorker(held)
	}
	if err != nil {
		return fmt.Errorf("remove %s: %w", name, classify(err))
	}
	return nil
}

// unlink removes a file or an empty directory. Unlinking a directory fails with EISDIR on Linux and
// with EPERM on macOS.
func unlink(root int, name string) error {
	err := unix.Unlinkat(root, name, 0)
	if errors.Is(err, unix.EISDIR) || errors.Is(err, unix.EPERM) {
		if err := unix.Unlinkat(root, name, unix.AT_REMOVEDIR); !errors.Is(err, unix.ENOTDIR) {
			return err
		}
	}
	return err
}

// closeOnWorker closes a descriptor on a worker, because that may free a deleted file's blocks.
func (d *Directory) closeOnWorker(fd int) {
	d.reclaimer.open.Add(1)
	if !d.workers.submit(func(*worker) { d.reclaimer.free(fd) }) {
		d.reclaimer.closeFile(fd) // the directory is closing, so blocking is harmless
	}
}

// MakeDir creates one directory. It returns env.ErrExist only if an entry has exactly this name.
func (d *Disk) MakeDir(name string) error {
	err := checkName(name)
	if err == nil {
		err = classify(d.directory.reserve.retryIfFull(func() error {
			return d.directory.reserve.makeDir(name)
		}))
	}
	if errors.Is(err, env.ErrExist) && name != "" {
		err = cmp.Or(d.checkExactName(name), err)
	}
	if err != nil {
		return fmt.Errorf("create directory %s: %w", name, err)
	}
	return nil
}

// List returns the entries of a directory sorted by name, without the lock and reserve files.
// Symbolic links to directories are listed as directories. So are dangling links, so that a missing
// target causes an error later instead of being skipped.
func (d *Disk) List(dir string) ([]env.Entry, error) {
	fd, err := d.openDir(dir)
	if err != nil {
		return nil, fmt.Errorf("list %s: %w", dir, err)
	}
	return d.listAndClose(fd, dir)
}

// listAndClose is List for an open directory. Any thread may call it.
func (d *Disk) listAndClose(fd int, dir string) ([]env.Entry, error) {
	opened := os.NewFile(uintptr(fd), filepath.Join(d.directory.path, dir))
	found, err := opened.ReadDir(-1)
	slices.SortFunc(found, func(a, b os.DirEntry) int { return strings.Compare(a.Name(), b.Name()) })
	entries := slices.Grow([]env.Entry(nil), len(found))
	for _, entry := range found {
		name, stat := entry.Name(), unix.Stat_t{Mode: unix.S_IFDIR}
		if err == nil && !entry.IsDir() {
			err = unix.Fstatat(fd, name, &stat, unix.AT_SYMLINK_NOFOLLOW)
		}
		if errors.Is(err, unix.ENOENT) {
			err = nil // removed meanwhile by another shard
			continue
		}
		kind := uint32(stat.Mode) & unix.S_IFMT
		if err == nil && kind == unix.S_IFLNK {
			kind = linkedKind(fd, name)
		}
		switch {
		case dir == "" && isOwnName(name):
		case kind == unix.S_IFREG:
			entries = append(entries, env.Entry{Name: name, Size: stat.Size})
		case kind == unix.S_IFDIR:
			entries = append(entries, env.Entry{Name: name, Dir: true})
		}
	}
	if err = errors.Join(err, opened.Close()); err != nil {
		return nil, fmt.Errorf("list %s: %w", dir, classify(err))
	}
	return entries, nil
}

// linkedKind returns the file type under which List treats a symbolic link.
func linkedKind(dir int, name string) uint32 {
	var stat unix.Stat_t
	if unix.Fstatat(dir, name, &stat, 0) != nil {
		return unix.S_IFDIR
	}
	if stat.Mode&unix.S_IFMT == unix.S_IFDIR {
		return unix.S_IFDIR
	}
	return unix.S_IFLNK // links to files are not listed
}

func (d *Disk) openDir(dir string) (int, error) {
	if err := checkName(dir); err != nil {
		return -1, err
	}
	fd, err := openBeneath(d.directory.root, dir, unix.O_RDONLY|unix.O_DIRECTORY)
	if err != nil {
		return -1, d.directory.openError(err)
	}
	return fd, nil
}

// SyncDir makes the entries of a directory durable. It has a fallback that needs no new descriptor,
// so that running out of descriptors, for example because of many client connections, does not look
// like a disk failure.
func (d *Disk) SyncDir(t *task.Task, dir string) error {
	var fd int
	var err error
	d.runOrWait(t, func() { fd, err = d.openDir(dir) })
	if errors.Is(err, env.ErrNoSpace) {
		err = d.directory.onWorker(t, "a directory sync without a free descriptor", func(*worker) error {
			return syncWithoutDescriptor(d.directory.root, dir)
		})
	} else if err == nil {
		err = d.directory.onWorker(t, "a directory to be synced", func(*worker) error {
			return syncAndClose(fd)
		})
	}
	if err != nil {
		return fmt.Errorf("sync directory %s: %w", dir, err)
	}
	return nil
}

func syncAndClose(dir int) error {
	return syncError(errors.Join(syncDirectory(dir), unix.Close(dir)))
}

// syncDirectory makes a directory's entries durable. It succeeds if the file system has no such
// operation, like some SMB mounts and shared folders, whose server changes entries at once.
func syncDirectory(dir int) error {
	err := retry(func() error { return syncFile(dir) })
	if errors.Is(err, unix.EINVAL) || errors.Is(err, errors.ErrUnsupported) {
		return nil
	}
	return err
}

// Buffer returns page-aligned memory outside the Go heap. It is valid until Directory.Close.
func (d *Disk) Buffer(size int) []byte {
	assert.That(size > 0 && size%env.BlockSize == 0, "a buffer's size is a multiple of the block size")
	buffer := mapBuffer(size)
	d.directory.mutex.Lock()
	defer d.directory.mutex.Unlock()
	d.directory.buffers = append(d.directory.buffers, buffer)
	return buffer
}

// Space returns the available and total bytes of the file system, or zeros if they are unknown.
func (d *Disk) Space() (free, total int64) {
	usage := volumeUsageOf(d.directory.root)
	d.reserved.Store(usage.Reserved)
	return usage.Free, usage.Total
}

// ReservedBytes returns the part of the total that was neither used nor free at the last call of
// Space, because the file system keeps it for privileged users. It makes no system call.
func (d *Disk) ReservedBytes() int64 { return d.reserved.Load() }

// Full reports whether only the reserved bytes or inodes are left.
func (d *Disk) Full() bool { return d.directory.reserve.full.Load() || d.OutOfInodes() }

// onWorker runs fn on a worker while the task waits.
func (d *Directory) onWorker(t *task.Task, reason string, fn func(w *worker) error) error {
	return d.awaitJob(t, d.workers.submit, reason, fn)
}

// awaitJob passes fn to submit, and waits for its result.
func (d *Directory) awaitJob(t *task.Task, submit func(func(*worker)) bool, reason string,
	fn func(w *worker) error) error {
	done := new(task.Future[struct{}])
	reactor := d.reactorOf(t)
	assert.That(reactor != nil, "a task that waits for disk I/O runs on a shard with a Disk")
	if !submit(func(w *worker) {
		err := classify(fn(w))
		reactor.Post(func() { done.Resolve(struct{}{}, err) })
	}) {
		return env.ErrClosed
	}
	_, err := done.Await(t, kafka.Never, reason)
	return err
}

// retry repeats fn while it fails with EINTR.
func retry(fn func() error) error {
	for {
		if err := fn(); !errors.Is(err, unix.EINTR) {
			return err
		}
	}
}
