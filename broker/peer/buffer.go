package peer

import "slices"

// oversizedMax is how many consecutive responses may use less than a quarter of the buffer before
// it is released. Under load, large and small responses alternate.
const oversizedMax = 64

// responseBuffer holds the last response. Allocating, clearing and collecting memory for each
// response would cost a follower more than the rest of its work on a batch.
type responseBuffer struct {
	bytes []byte
	// free is set while nothing points into bytes.
	free bool
	// oversized counts consecutive small responses; see oversizedMax.
	oversized int
}

// copyOf copies a response into the buffer.
func (b *responseBuffer) copyOf(payload []byte) []byte {
	return append(b.take(len(payload))[:0], payload...)
}

// take returns memory for a response. It reuses the previous buffer if that is free.
func (b *responseBuffer) take(size int) []byte {
	if b.oversized++; size >= cap(b.bytes)/4 {
		b.oversized = 0
	}
	if !b.free || b.oversized > oversizedMax {
		*b = responseBuffer{}
	}
	b.bytes, b.free = slices.Grow(b.bytes[:0], size)[:size], false
	return b.bytes
}
