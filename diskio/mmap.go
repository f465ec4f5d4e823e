package diskio

import (
	"unsafe"

	"golang.org/x/sys/unix"

	"odradek/core/assert"
)

// hugePageBytes is the minimum size of a buffer that uses huge pages.
const hugePageBytes = 2 << 20

// mapBuffer returns page-aligned memory outside the Go heap.
func mapBuffer(size int) []byte {
	start, err := unix.MmapPtr(-1, 0, nil, uintptr(size), unix.PROT_READ|unix.PROT_WRITE,
		unix.MAP_PRIVATE|unix.MAP_ANON)
	assert.That(err == nil, "mmap of a disk buffer succeeds")
	memory := unsafe.Slice((*byte)(start), size)
	if size >= hugePageBytes {
		adviseHugePages(memory)
	}
	return memory
}

func unmapBuffer(memory []byte) {
	_ = unix.MunmapPtr(unsafe.Pointer(unsafe.SliceData(memory)), uintptr(len(memory))) // cannot fail
}
