package tail

import (
	"os"
	"time"

	"golang.org/x/sys/unix"
)

// inodeTimes returns when a file was created, and when it was last renamed or otherwise changed, in
// Unix nanoseconds. Both are 0 if they are unknown.
func inodeTimes(file *os.File) (born, renamed int64) {
	var info unix.Statx_t
	err := unix.Statx(int(file.Fd()), "", unix.AT_EMPTY_PATH, unix.STATX_BTIME|unix.STATX_CTIME, &info)
	if err != nil || info.Mask&unix.STATX_BTIME == 0 {
		return 0, 0
	}
	return time.Unix(info.Btime.Sec, int64(info.Btime.Nsec)).UnixNano(),
		time.Unix(info.Ctime.Sec, int64(info.Ctime.Nsec)).UnixNano()
}
