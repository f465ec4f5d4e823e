package peer

import "slices"

// oversizedMax is how many answers in a row may use less than a quarter of a buffer before it is
// given up. Under load long answers and short ones take turns.
const oversizedMax = 64

// answerBuffer holds the last answer. New memory for each would have to be mapped, cleared and
// collected, which for a follower is more work than all else that it does with a batch.
type answerBuffer struct {
	bytes []byte
	// free is set while nothing points into bytes.
	free bool
	// oversized counts the answers towards oversizedMax.
	oversized int
}

// copyOf copies a response into the buffer.
func (b *answerBuffer) copyOf(payload []byte) []byte {
	return append(b.take(len(payload))[:0], payload...)
}

// take returns memory for a response. It reuses that of the previous one if it is free.
func (b *answerBuffer) take(size int) []byte {
	if b.oversized++; size >= cap(b.bytes)/4 {
		b.oversized = 0
	}
	if !b.free || b.oversized > oversizedMax {
		*b = answerBuffer{}
	}
	b.bytes, b.free = slices.Grow(b.bytes[:0], size)[:size], false
	return b.bytes
}
