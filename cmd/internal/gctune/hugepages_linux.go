package gctune

import "golang.org/x/sys/unix"

// adviseHugePages requests huge pages for size bytes of heap address space.
func adviseHugePages(size int) {
	_ = unix.Madvise(make([]byte, size), unix.MADV_HUGEPAGE) // best effort
}
