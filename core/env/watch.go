package env

import "errors"

// What Disk.CheckFiles can find. They do not match ErrNotExist, which reports a failed call.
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
