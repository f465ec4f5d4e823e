package batch

import (
	"encoding/binary"
	"math/bits"
)

const (
	xxhPrime1 uint32 = 0x9e3779b1
	xxhPrime2 uint32 = 0x85ebca77
	xxhPrime3 uint32 = 0xc2b2ae3d
	xxhPrime4 uint32 = 0x27d4eb2f
	xxhPrime5 uint32 = 0x165667b1
)

// xxh32 returns the XXH32 hash of b with seed 0, the checksum of LZ4 frames. The LZ4 library does
// not export its own. Source: the xxHash specification.
func xxh32(b []byte) uint32 {
	const stripeSize = 16
	var seed uint32
	size := uint32(len(b))
	hash := seed + xxhPrime5
	if len(b) >= stripeSize {
		lane1 := seed + xxhPrime1 + xxhPrime2
		lane2 := seed + xxhPrime2
		lane3 := seed
		lane4 := seed - xxhPrime1
		for ; len(b) >= stripeSize; b = b[stripeSize:] {
			lane1 = xxhRound(lane1, b[0:4])
			lane2 = xxhRound(lane2, b[4:8])
			lane3 = xxhRound(lane3, b[8:12])
			lane4 = xxhRound(lane4, b[12:16])
		}
		hash = bits.RotateLeft32(lane1, 1) + bits.RotateLeft32(lane2, 7) +
			bits.RotateLeft32(lane3, 12) + bits.RotateLeft32(lane4, 18)
	}
	hash += size
	for ; len(b) >= 4; b = b[4:] {
		hash += binary.LittleEndian.Uint32(b) * xxhPrime3
		hash = bits.RotateLeft32(hash, 17) * xxhPrime4
	}
	for _, c := range b {
		hash += uint32(c) * xxhPrime5
		hash = bits.RotateLeft32(hash, 11) * xxhPrime1
	}
	hash = (hash ^ hash>>15) * xxhPrime2
	hash = (hash ^ hash>>13) * xxhPrime3
	return hash ^ hash>>16
}

// xxhRound adds four bytes to a lane.
func xxhRound(lane uint32, word []byte) uint32 {
	lane += binary.LittleEndian.Uint32(word) * xxhPrime2
	return bits.RotateLeft32(lane, 13) * xxhPrime1
}
