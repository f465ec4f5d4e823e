package peer

import "slices"

// oversizedMax is the number of consecutive small responses after which the buffer is released. A
// response is small if it fills less than a quarter of the buffer. Releasing after just one would
// be wasteful, because large and small responses alternate under load.
const oversizedMax = 64

// responseBuffer holds the last response and is reused for the next. For a follower, allocating,
// zeroing and garbage-collecting a buffer per response would cost more than processing the batches.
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
