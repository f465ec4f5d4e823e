package batch

import (
	"encoding/binary"
	"math"
)

// Record fields are zigzag varints, like sint32 and sint64 in Protocol Buffers. Lengths, counts and
// offset deltas take at most 5 bytes, and timestamp deltas at most 10.

// varint32 decodes a 32-bit varint. n is its size, or 0 if it is truncated or overflows.
func varint32(b []byte) (v int32, n int) {
	if len(b) > 0 && b[0] < 0x80 {
		return int32(b[0]>>1) ^ -int32(b[0]&1), 1
	}
	wide, n := binary.Varint(b)
	if n <= 0 || n > binary.MaxVarintLen32 || wide < math.MinInt32 || wide > math.MaxInt32 {
		return 0, 0
	}
	return int32(wide), n
}

// varint64 decodes a 64-bit varint. n is its size, or 0 if it is truncated or overflows.
func varint64(b []byte) (v int64, n int) {
	if len(b) > 0 && b[0] < 0x80 {
		return int64(b[0]>>1) ^ -int64(b[0]&1), 1
	}
	v, n = binary.Varint(b)
	return v, max(n, 0)
}

// varintSize returns the encoded size of v.
func varintSize(v int64) int {
	size := 1
	for u := uint64(v)<<1 ^ uint64(v>>63); u >= 0x80; u >>= 7 {
		size++
	}
	return size
}
