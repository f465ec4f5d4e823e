package logdir

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"odradek/diskio"
	"odradek/netio/wait"
	"odradek/node/nodeopts"
)

// ErrLocked means that the log directory is in use. Package node exports it as ErrDirectoryLocked.
var ErrLocked = errors.New("log directory is locked")

// A killed process holds the lock until the kernel has freed its memory, so Open retries.
const (
	lockTimeout = 3 * time.Second
	lockBackoff = 50 * time.Millisecond
)

// Open creates the log directory if necessary, and locks it.
func Open(ctx context.Context, path string, o diskio.Options) (*diskio.Directory, error) {
	var directory *diskio.Directory
	locked := func(err error) bool { return errors.As(err, new(*diskio.InUseError)) }
	err := wait.Retry(ctx, lockBackoff, lockTimeout, locked, func() (err error) {
		directory, err = diskio.Open(path, o)
		return err
	})
	if locked(err) {
		return nil, &nodeopts.Error{Kind: ErrLocked, Err: err}
	}
	return directory, withHint(path, err)
}

// withHint adds the likely cause to an error from opening the directory.
func withHint(path string, err error) error {
	hint := ""
	switch {
	case errors.Is(err, syscall.EROFS):
		hint = "its file system is mounted read-only"
	case errors.Is(err, fs.ErrPermission):
		hint = ownershipHint(path)
	case errors.Is(err, fs.ErrNotExist):
		if target, linkErr := os.Readlink(path); linkErr == nil {
			hint = fmt.Sprintf("%s is a symbolic link to %s, which does not exist", path, target)
		}
	}
	if hint == "" {
		return err
	}
	return &nodeopts.Error{Err: err, Hint: hint}
}

// ownershipHint names the owner of path, or of its nearest existing ancestor.
func ownershipHint(path string) string {
	for ; ; path = filepath.Dir(path) {
		if info, err := os.Stat(path); err == nil {
			return fmt.Sprintf("odradek runs as user %d, and %s belongs to user %d (%v): change the "+
				"user, the owner or the mode", os.Geteuid(), path, info.Sys().(*syscall.Stat_t).Uid,
				info.Mode())
		}
		if filepath.Dir(path) == path {
			return ""
		}
	}
}
