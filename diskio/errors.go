package diskio

import (
	"errors"
	"fmt"

	"golang.org/x/sys/unix"

	"odradek/core/env"
)

// classify wraps an errno in the corresponding error of package env.
func classify(err error) error {
	var errno unix.Errno
	if !errors.As(err, &errno) || errors.Is(err, env.ErrNoInodes) {
		return err
	}
	kind := env.ErrIO
	switch errno {
	case unix.ENOENT, unix.ENOTDIR:
		kind = env.ErrNotExist
	case unix.EEXIST, unix.ENOTEMPTY:
		kind = env.ErrExist
	case unix.ENOSPC, unix.EDQUOT, unix.EFBIG:
		kind = env.ErrNoSpace
	case unix.EMFILE, unix.ENFILE:
		kind = env.ErrNoDescriptors
	}
	return fmt.Errorf("%w (%w)", kind, errno)
}

// syncError makes every sync failure an env.ErrIO, even on a full disk. A sync must not be retried,
// because the kernel may have dropped the dirty pages.
func syncError(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%w (%v)", env.ErrIO, err)
}

// IsFull reports whether err means a full disk or an exceeded quota. env.ErrNoSpace is broader: it
// also covers a lack of descriptors, for example.
func IsFull(err error) bool { return errors.Is(err, unix.ENOSPC) || errors.Is(err, unix.EDQUOT) }

// InUseError reports that the log directory is already locked.
type InUseError struct {
	// Path is the directory.
	Path string
	// PID is the process that holds the lock, or 0 if unknown.
	PID int
}

// Error names the directory and, if known, the process.
func (e *InUseError) Error() string {
	if e.PID == 0 {
		return fmt.Sprintf("log directory %s is in use by another process", e.Path)
	}
	return fmt.Sprintf("log directory %s is in use by process %d", e.Path, e.PID)
}
