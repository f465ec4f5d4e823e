package registry

import (
	"fmt"

	"golang.org/x/sys/unix"
)

// birthTime returns when a file was created, or "" if the file system does not record that.
func birthTime(path string) string {
	var stat unix.Statx_t
	err := unix.Statx(unix.AT_FDCWD, path, 0, unix.STATX_BTIME, &stat)
	if err != nil || stat.Mask&unix.STATX_BTIME == 0 {
		return ""
	}
	return fmt.Sprintf("%d.%09d", stat.Btime.Sec, stat.Btime.Nsec)
}
