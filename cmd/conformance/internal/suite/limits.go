package suite

import "syscall"

// OpenFilesMax returns the open file limit of this process. An Odradek child process has the same
// limit, because the Go runtime raises the soft limit to the hard limit in both.
func OpenFilesMax() uint64 {
	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil {
		return 0
	}
	return limit.Cur
}
