package diskio

import (
	"errors"
	"fmt"
	"os"
	"path"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"odradek/core/env"
)

// errName rejects names that escape the log directory or refer to this package's own files.
var errName = errors.New("the path is reserved or outside the log directory")

// Permissions of new files and directories: readable by the group, inaccessible to others.
const (
	fileMode      = 0o640
	directoryMode = 0o750
)

// checkName accepts a clean relative path. The empty name means the log directory itself.
func checkName(name string) error {
	if name == "" {
		return nil
	}
	if isOwnName(name) {
		return errName
	}
	for part := range strings.SplitSeq(name, "/") {
		if part == "" || part == "." || part == ".." || strings.Contains(part, "\x00") {
			return errName
		}
	}
	return nil
}

// isOwnName reports whether an entry of the log directory is the lock or part of a reserve.
func isOwnName(name string) bool {
	return name == lockName || name == reserveName || strings.HasPrefix(name, inodePrefix)
}

// pathOf converts a name to a path for openat and related calls.
func pathOf(name string) string {
	if name == "" {
		return "."
	}
	return name
}

// openBeneath opens a validated name below root. It rejects symbolic links that point outside root,
// except on Linux before 5.6, which cannot check that. One kind of link is always allowed: a link
// to a directory, placed directly in root. Operators use such links to move partitions to other
// disks.
func openBeneath(root int, name string, flags int) (int, error) {
	fd, err := openConfined(root, name, flags)
	first, rest, below := strings.Cut(name, "/")
	if !errors.Is(err, unix.EXDEV) || !below && flags&unix.O_DIRECTORY == 0 {
		return fd, err
	}
	linked, err := openPlain(root, first, openToHold|unix.O_DIRECTORY|unix.O_CLOEXEC, 0)
	if err != nil {
		return -1, err
	}
	fd, err = openConfined(linked, rest, flags)
	_ = unix.Close(linked) // opened read-only, so no data can be lost
	return fd, err
}

func openPlain(root int, name string, flags int, mode uint32) (int, error) {
	for {
		fd, err := unix.Openat(root, pathOf(name), flags, mode)
		if !errors.Is(err, unix.EINTR) {
			return fd, err
		}
	}
}

// errCaseConflict wraps env.ErrNoSpace, which tells callers that nothing was changed and that a
// retry may succeed.
var errCaseConflict = fmt.Errorf("the name differs from an existing one only in case, and the "+
	"file system is case-insensitive; use another topic name or a case-sensitive volume (%w)",
	env.ErrNoSpace)

// checkExactName is called after mkdir has failed with EEXIST. It returns errCaseConflict unless an
// entry has exactly this name, including case. On a case-insensitive file system, env.ErrExist for
// Orders-0 would otherwise make the caller move the live partition orders-0 away as a stray
// directory.
func (d *Disk) checkExactName(name string) error {
	dir, base := path.Split(name)
	fd, err := d.openDir(strings.TrimSuffix(dir, "/"))
	if err != nil {
		return err
	}
	parent := os.NewFile(uintptr(fd), dir)
	names, err := parent.Readdirnames(-1)
	if err = errors.Join(err, parent.Close()); err != nil {
		return classify(err)
	}
	if !slices.Contains(names, base) {
		return errCaseConflict
	}
	return nil
}
