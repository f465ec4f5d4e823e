package batchfile

import (
	"bytes"

	"odradek/core/kafka"
)

// sectorBytes is the smallest unit that a device writes atomically.
const sectorBytes = 512

// BlankSectors counts the disk sectors whose part of b is all zeros, given that b is stored at the
// given file position.
func BlankSectors(b []byte, position kafka.Position) (count uint32) {
	var zeros [sectorBytes]byte
	for n := sectorBytes - int(position%sectorBytes); len(b) > 0; n = sectorBytes {
		n = min(n, len(b))
		if b[0] == 0 && bytes.Equal(b[:n], zeros[:n]) {
			count++
		}
		b = b[n:]
	}
	return count
}
