package env

import "errors"

// What WatchingDisk.CheckFiles can find. They do not match ErrNotExist, which reports a failed
// call.
var (
	ErrRemoved   = errors.New("was removed, moved or unmounted")
	ErrReplaced  = errors.New("was replaced by another file")
	ErrTruncated = errors.New("was truncated")
)

// WatchedFile is a file that a restarted process must find again.
type WatchedFile struct {
	Name string
	// File is the open handle, or nil.
	File File
	// Size is the file's minimum length.
	Size int64
	// Header is the number of leading bytes that are not all zero, or 0. An append after another
	// program's truncation restores the length, and leaves zeros before it.
	Header int
}

// WatchingDisk is implemented by a Disk that notices what other programs do to files in use. Writes
// and syncs do not notice it, because they succeed on an open file that no path leads to.
type WatchingDisk interface {
	// CheckFiles looks files up as a new process would, from the configured path of the directory.
	// It does not block. It calls done on the shard, possibly before it returns, with ErrRemoved,
	// ErrReplaced, ErrTruncated or nil for each file. A file that cannot be examined gets nil.
	//
	// The shard keeps running meanwhile, so done must disregard the files that it has changed itself.
	CheckFiles(files []WatchedFile, done func(found []error))
}
