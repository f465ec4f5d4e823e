package serve

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"odradek/cmd/odradek/internal/clierr"
	"odradek/diskio"
)

// lockedWithin is how long a start waits for the log directory's lock: a process
// that was just killed holds it until the kernel has put its memory away.
const lockedWithin = 3 * time.Second

// openDirectory takes the log directory for this process.
func openDirectory(ctx context.Context, path string, o diskio.Options) (*diskio.Directory, error) {
	for began := time.Now(); ; {
		directory, err := diskio.Open(path, o)
		var inUse *diskio.InUseError
		if !errors.As(err, &inUse) || ctx.Err() != nil || time.Since(began) > lockedWithin {
			return directory, directoryFault(path, err)
		}
		time.Sleep(lockedWithin / 60)
	}
}

// directoryFault adds to an error of the log directory what a person can do about it.
func directoryFault(path string, err error) error {
	hint := ""
	switch {
	case errors.Is(err, syscall.EROFS):
		hint = "its file system is mounted read-only"
	case errors.Is(err, fs.ErrPermission):
		hint = whoMay(path)
	case errors.Is(err, fs.ErrNotExist):
		if target, linkErr := os.Readlink(path); linkErr == nil {
			hint = fmt.Sprintf("%s is a link to %s, which is not there", path, target)
		}
	}
	if hint == "" {
		return err
	}
	return &clierr.Error{Message: err.Error(), Hint: hint, Cause: err}
}

// whoMay says whose a directory is, or the one that it would be made in.
func whoMay(path string) string {
	for {
		info, err := os.Stat(path)
		if err == nil {
			return fmt.Sprintf("odradek runs as user %d, and %s belongs to user %d (%v): "+
				"change one of them, or the mode", os.Geteuid(), path, ownerOf(info), info.Mode())
		}
		if above := filepath.Dir(path); above != path {
			path = above
			continue
		}
		return ""
	}
}

func ownerOf(info fs.FileInfo) uint32 {
	if stat, ok := info.Sys().(*syscall.Stat_t); ok {
		return stat.Uid
	}
	return 0
}
