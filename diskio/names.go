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

// errName refuses names that lead out of the log directory or to files of our own.
var errName = errors.New("the name is outside of the log directory")

// Permissions of what we make: the group may look, others may not.
const (
	fileMode      = 0o640
	directoryMode = 0o750
)

// checkName accepts a/b/c. The empty name is the directory itself, for those
// who take a directory.
func checkName(name string) error {
	if name == "" {
		return nil
	}
	if name == lockName || name == asideName {
		return errName
	}
	for part := range strings.SplitSeq(name, "/") {
		if part == "" || part == "." || part == ".." || strings.Contains(part, "\x00") {
			return errName
		}
	}
	return nil
}

// pathOf is the name as the kernel wants it.
func pathOf(name string) string {
	if name == "" {
		return "."
	}
	return name
}

// openBeneath opens a name below root. Where the kernel can (5.6), it refuses
// links that lead elsewhere, with one exception: a directory right below root may be
// one, as people move a partition to another disk so. The name itself was checked.
func openBeneath(root int, name string, flags int) (int, error) {
	fd, err := openUnlinked(root, name, flags)
	first, rest, below := strings.Cut(name, "/")
	if !errors.Is(err, unix.EXDEV) || !below && flags&unix.O_DIRECTORY == 0 {
		return fd, err
	}
	linked, err := openPlain(root, first, openToHold|unix.O_DIRECTORY|unix.O_CLOEXEC, 0)
	if err != nil {
		return -1, err
	}
	fd, err = openUnlinked(linked, rest, flags)
	_ = unix.Close(linked) // it was only a place to start from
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
var errCaseConflict = fmt.Errorf("%w for a name that differs from an existing one only in case: "+
	"the file system is case-insensitive; use another topic name or a case-sensitive volume",
	env.ErrNoSpace)

// checkExactName verifies that a name which the file system reports as existing has an entry with
// the same spelling. On a case-insensitive file system, env.ErrExist for Orders-0 would otherwise
// make the caller move the live partition orders-0 away as a stray directory.
func (d *Disk) checkExactName(name string) error {
	dir, base := path.Split(name)
	fd, err := d.openDir(strings.TrimSuffix(dir, "/"))
	if err != nil {
		return err
	}
	parent := os.NewFile(uintptr(fd), dir)
	names, err := parent.Readdirnames(-1)
	if err = errors.Join(err, parent.Close()); err != nil {
		return meaning(err)
	}
	if !slices.Contains(names, base) {
		return errCaseConflict
	}
	return nil
}
