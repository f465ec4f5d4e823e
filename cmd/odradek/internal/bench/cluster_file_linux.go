package bench

import (
	"os"
	"unsafe"

	"golang.org/x/sys/unix"
)

// directFlag is the flag that opens a file for direct I/O.
const directFlag = unix.O_DIRECT

func syncData(file *os.File) error {
	return os.NewSyscallError("fdatasync", unix.Fdatasync(int(file.Fd())))
}

// dropPages asks the kernel to remove a file's clean pages from the page cache.
func dropPages(file *os.File) error {
	return os.NewSyscallError("fadvise", unix.Fadvise(int(file.Fd()), 0, 0, unix.FADV_DONTNEED))
}

// countPages returns how many pages of a file are in the page cache, and how many it has. It does
// not read the file.
func countPages(file *os.File) (cached, total int, _ error) {
	info, err := file.Stat()
	if err != nil || info.Size() == 0 {
		return 0, 0, err
	}
	mapped, err := unix.Mmap(int(file.Fd()), 0, int(info.Size()), unix.PROT_READ, unix.MAP_SHARED)
	if err != nil {
		return 0, 0, os.NewSyscallError("mmap", err)
	}
	defer unix.Munmap(mapped)
	pages := make([]byte, (len(mapped)+os.Getpagesize()-1)/os.Getpagesize())
	_, _, errno := unix.Syscall(unix.SYS_MINCORE, uintptr(unsafe.Pointer(&mapped[0])),
		uintptr(len(mapped)), uintptr(unsafe.Pointer(&pages[0])))
	if errno != 0 {
		return 0, 0, os.NewSyscallError("mincore", errno)
	}
	for _, page := range pages {
		cached += int(page & 1)
	}
	return cached, len(pages), nil
}
