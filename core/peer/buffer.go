package peer

// oversizedMax is the number of consecutive small responses after which the buffer is released. A
// response is small if it fills less than a quarter of the buffer. Releasing after just one would
// be wasteful, because large and small responses alternate under load.
const oversizedMax = 64

// doubledBytesMax is the size beyond which the buffer grows only as much as needed.
const doubledBytesMax = 8 << 20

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
	if size > cap(b.bytes) { // double the buffer, so that responses of rising sizes seldom allocate
		b.bytes = make([]byte, max(size, min(2*cap(b.bytes), doubledBytesMax)))
	}
	b.bytes, b.free = b.bytes[:size], false
	return b.bytes
}
