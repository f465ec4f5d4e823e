package netio

import (
	"os"
	"unsafe"

	"golang.org/x/sys/unix"
)

// mapMemory returns size bytes of zeroed memory outside the Go heap, or nil if mmap fails. align is
// a power of two and at least the page size.
func mapMemory(size, align int) []byte {
	pageBytes := os.Getpagesize()
	length := uintptr(size)
	if align > pageBytes {
		length += uintptr(align)
	}
	start, err := unix.MmapPtr(-1, 0, nil, length, unix.PROT_READ|unix.PROT_WRITE,
		mapFlags)
	if err != nil {
		return nil
	}
	head := -uintptr(start) & uintptr(align-1)
	if align <= pageBytes {
		head = 0
	}
	if tail := length - head - uintptr(size); tail > 0 {
		_ = unix.MunmapPtr(unsafe.Add(start, head+uintptr(size)), tail) // cannot fail
	}
	if head > 0 {
		_ = unix.MunmapPtr(start, head) // cannot fail
	}
	return unsafe.Slice((*byte)(unsafe.Add(start, head)), size)
}

func unmapMemory(memory []byte) {
	_ = unix.MunmapPtr(unsafe.Pointer(unsafe.SliceData(memory)), uintptr(len(memory))) // cannot fail
}

// offset returns the position of a buffer in the chunk.
func (c *chunk) offset(bytes []byte) int {
	return int(uintptr(unsafe.Pointer(unsafe.SliceData(bytes))) -
		uintptr(unsafe.Pointer(unsafe.SliceData(c.bytes))))
}
