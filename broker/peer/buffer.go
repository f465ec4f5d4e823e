package peer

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

// copyOf copies an answer: over the last one, if that is free.
func (b *answerBuffer) copyOf(payload []byte) []byte {
	if b.oversized++; len(payload) >= cap(b.bytes)/4 {
		b.oversized = 0
	}
	if !b.free || b.oversized > oversizedMax {
		*b = answerBuffer{}
	}
	b.bytes, b.free = append(b.bytes[:0], payload...), false
	return b.bytes
}
