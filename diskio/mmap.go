package diskio

import (
	"unsafe"

	"golang.org/x/sys/unix"

	"odradek/core/assert"
)

// hugePageBytes is the size from which on a buffer asks for huge pages.
const hugePageBytes = 2 << 20

// mapBuffer returns page-aligned memory that the collector does not know.
func mapBuffer(size int) []byte {
	start, err := unix.MmapPtr(-1, 0, nil, uintptr(size), unix.PROT_READ|unix.PROT_WRITE,
		unix.MAP_PRIVATE|unix.MAP_ANON)
	assert.That(err == nil, "there is memory for the buffers of the disk")
	memory := unsafe.Slice((*byte)(start), size)
	if size >= hugePageBytes {
		adviseHugePages(memory)
	}
	return memory
}

func unmapBuffer(memory []byte) {
	_ = unix.MunmapPtr(unsafe.Pointer(unsafe.SliceData(memory)), uintptr(len(memory))) // cannot fail
}
