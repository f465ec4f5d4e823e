package groups

import (
	"os"

	"golang.org/x/sys/unix"
)

// anonymousFile returns an empty file in memory, which needs no writable directory.
func anonymousFile() (*os.File, error) {
	fd, err := unix.MemfdCreate("job", unix.MFD_CLOEXEC)
	if err != nil {
		return nil, os.NewSyscallError("memfd_create", err)
	}
	return os.NewFile(uintptr(fd), "job"), nil
}
