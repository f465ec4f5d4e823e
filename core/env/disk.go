package env

import (
	"errors"

	"odradek/core/kafka"
	"odradek/core/task"
)

// Disk errors. Every implementation wraps only these; test for them with errors.Is.
var (
	// ErrNotExist means that the file or directory does not exist.
	ErrNotExist = errors.New("no such file")
	// ErrExist means that the name is already in use.
	ErrExist = errors.New("file exists")
	// ErrNoSpace means that the disk is full or a quota is exhausted. The write may be partial, so the
	// caller must truncate or rewrite the range.
	ErrNoSpace = errors.New("out of space")
	// ErrIO means that the device failed.
	ErrIO = errors.New("input/output error")
	// ErrCold is returned by ReadNow if the range is not in the page cache.
	ErrCold = errors.New("not in the page cache")
	// ErrClosed means that the file or connection is closed.
	ErrClosed = errors.New("closed")
)

// These errors report the lack of a resource other than disk space. Each also matches ErrNoSpace in
// errors.Is. Unless noted otherwise, the failed call had no effect. The call may be retried.
const (
	// ErrNoDescriptors means that the process or the system is at its limit of open files. Create,
	// Open and List may return it. The disk is not full.
	ErrNoDescriptors = exhausted("out of file descriptors")
	// ErrNoInodes means that the file system cannot hold another file or directory.
	ErrNoInodes = exhausted("out of inodes")
	// ErrHung means that the file system does not respond; see Disk.Hung. A write may be partial.
	ErrHung = exhausted("the file system does not respond")
)

type exhausted string

// Error implements error.
func (e exhausted) Error() string { return string(e) }

// Unwrap returns ErrNoSpace.
func (exhausted) Unwrap() error { return ErrNoSpace }

// BlockSize is the alignment in bytes of the positions and lengths passed to File.WriteThrough.
const BlockSize = 4096

// NameBytesMax is the maximum length of a file or directory name on common file systems.
const NameBytesMax = 255

// Disk is one log directory. Names are slash-separated paths relative to it; the empty name is the
// directory itself.
type Disk interface {
	// Create creates a new, empty file. It fails with ErrExist, ErrNotExist (the parent directory is
	// missing), ErrNoSpace or ErrIO.
	Create(name string) (File, error)
	// Open opens an existing file for reading and writing.
	Open(name string) (File, error)
	// Rename renames a file or directory, atomically replacing any file at the target. The rename is
	// durable after SyncDir of both directories.
	Rename(from, to string) error
	// Remove deletes a file or an empty directory. A file that is open or
	// pinned stays readable through its handle.
	Remove(name string) error
	// MakeDir creates one directory. It returns ErrExist if the name is in use.
	MakeDir(name string) error
	// List returns the entries of a directory, sorted by name.
	List(dir string) ([]Entry, error)
	// SyncDir makes the entries of a directory durable.
	SyncDir(t *task.Task, dir string) error
	// Buffer allocates size bytes (a multiple of BlockSize) that WriteThrough can write without
	// copying. The buffer is never freed, so reuse it.
	Buffer(size int) []byte
	// Space returns the free and total space in bytes, or zeros if they are unknown.
	Space() (free, total int64)
	// Full reports whether only the disk's emergency reserve of bytes or of inodes is left.
	// Preallocate and Reserve never use the emergency reserve, but other calls may. While the disk is
	// full, callers skip nonessential writes, which leaves the reserve for startup, deletions and
	// commits.
	Full() bool
	// OutOfInodes reports whether Full is true for lack of inodes. Create and MakeDir then use the
	// reserve, and fail with ErrNoInodes once that is gone.
	OutOfInodes() bool
	// Hung reports whether the disk has abandoned a non-blocking call (one that takes no task) that
	// has not returned yet. A disk that package diskguard wraps does so if the file system does not
	// respond, so that the shard can serve its other disks.
	//
	// Until the abandoned call has returned, Rename, Remove, Truncate and Close report success and
	// take effect later, in order. Other non-blocking calls fail with ErrHung. Syncs and durable
	// writes wait.
	Hung() bool
	// CheckFiles detects what other programs have done to files in use. Writes and syncs do not,
	// because they succeed on an open file that no path leads to.
	//
	// It looks the files up as a new process would, from the configured path of the directory, and
	// does not block. It calls done on the shard, possibly before it returns, with ErrRemoved,
	// ErrReplaced, ErrTruncated or nil for each file. A file that cannot be examined gets nil. The
	// shard keeps running meanwhile, so done must disregard the files that it has changed itself.
	CheckFiles(files []WatchedFile, done func(found []error))
}

// LogDir is one entry of log.dirs.
type LogDir struct {
	// Path is the entry as it was configured.
	Path string
	// Disk is nil if Err is set.
	Disk Disk
	// Err is the error from opening the directory, if any. It is the same on every shard.
	Err error
}

// Entry is a directory entry.
type Entry struct {
	Name string
	Dir  bool
	// Size is a file's length in bytes.
	Size int64
}

// File is an open file. Positions are in bytes from the start of the file.
type File interface {
	// Name returns the name with which the file was opened.
	Name() string
	// Size returns the file's length. It reflects writes and truncations through this handle, but not
	// through others.
	Size() int64
	// WriteAt writes p to the page cache at position, extending the file if needed; any gap reads as
	// zeros. It writes all of p, or fails with ErrNoSpace or ErrIO.
	WriteAt(p []byte, position kafka.Position) error
	// WriteVector is like WriteAt but writes several buffers consecutively.
	WriteVector(pieces [][]byte, position kafka.Position) error
	// ReadAt reads into p from position, blocking the task if device I/O is needed. It returns the
	// number of bytes read. A short read at the end of the file is not an error.
	ReadAt(t *task.Task, p []byte, position kafka.Position) (int, error)
	// ReadNow is like ReadAt but never blocks. It returns ErrCold if the range is not cached.
	ReadNow(p []byte, position kafka.Position) (int, error)
	// Resident reports whether a range is cached and can be sent without device I/O. The range may be
	// evicted at any time.
	Resident(position kafka.Position, length int64) bool
	// Prefetch loads a range into the page cache and blocks until that is done. ReadNow then succeeds
	// unless the range is evicted again.
	Prefetch(t *task.Task, position kafka.Position, length int64) error
	// Evict drops the pages within a range that have been written back. It is a hint, does not block
	// and does not change the file's contents.
	Evict(position kafka.Position, length int64)
	// Track starts to track the file's cached pages, if that is possible. Call it at most once.
	Track()
	// Tracked reports whether, since Track, no page of the file has been read from the device and no
	// other handle has had the file open. The cached pages then still hold the bytes that this handle
	// wrote, which need no verification. It may return false at any time, and then stays false.
	Tracked() bool
	// Sync makes all earlier writes and the file's length durable. It fails only with ErrIO, and must
	// not be retried; see the package documentation.
	Sync(t *task.Task) error
	// WriteThrough writes p, which must come from Disk.Buffer, and makes it durable before returning.
	// The range must lie within Size and be aligned to BlockSize. A crash during the call leaves any
	// mix of old and new blocks. A failure with ErrNoSpace can leave such a mix too, but the write may
	// then be retried. Do not mix WriteThrough and WriteAt on one file.
	WriteThrough(t *task.Task, p []byte, position kafka.Position) error
	// Preallocate extends the file to size bytes and allocates disk space for all of them. Unwritten
	// ranges read as zeros.
	Preallocate(size int64) error
	// Reserve allocates disk space for a range that starts at or before Size, without changing Size,
	// so that a later WriteAt to the range does not run out of space. Truncate releases space reserved
	// after the new size. Reserve returns ErrNoSpace if the disk is full or the file system does not
	// support reservations, or ErrIO.
	Reserve(position kafka.Position, length int64) error
	// StartWriteback starts asynchronous writeback of a range. Calling it regularly spreads the cost
	// of flushing.
	StartWriteback(position kafka.Position, length int64)
	// Truncate truncates the file to size. It asserts that no pinned range is affected; see
	// PinnedBehind.
	Truncate(size int64) error
	// Pin keeps the file's contents readable, even after Close and Remove, until the matching Unpin. A
	// connection pins the files that it has queued. Any shard may call Pin and Unpin.
	Pin()
	Unpin()
	// PinnedBehind reports whether any byte after position is pinned, either by a range queued on a
	// connection or by a pin on the whole file. A queued range is read only when it is transmitted,
	// so call PinnedBehind before truncating a file that a connection may be sending.
	PinnedBehind(position kafka.Position) bool
	// Unlinked reports whether the file is known to have no name left, because it was deleted or
	// replaced.
	Unlinked() bool
	// Close releases the handle without syncing.
	Close() error
}
