package suite

import "syscall"

// OpenFilesMax returns the open file limit of this process. The Go runtime raises the soft limit to
// the hard limit, here and in Odradek.
func OpenFilesMax() uint64 {
	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil {
		return 0
	}
	return limit.Cur
}
