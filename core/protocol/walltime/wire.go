package walltime

import (
	"encoding/binary"

	"odradek/core/kafka"
)

// A Reading is encoded as follows. A decoder ignores further bytes.
//
//	| status: 1 | flags: 1 | gaps: 1 | time: 8 | from: 8 | to: 8 | from: 8 | ...
const (
	headerBytes = 11
	gapBytes    = 16

	steadyFlag  = 1
	historyFlag = 2
)

// Encode returns the value of the tagged field wiretag.Clock.
func (r Reading) Encode(now kafka.Instant) []byte {
	field := []byte{byte(r.Status), 0, byte(len(r.Gaps))}
	if r.Steady {
		field[1] |= steadyFlag
	}
	if r.HasHistory {
		field[1] |= historyFlag
	}
	field = binary.BigEndian.AppendUint64(field, uint64(r.System.At(now)))
	for _, g := range r.Gaps {
		field = binary.BigEndian.AppendUint64(field, uint64(g.From))
		field = binary.BigEndian.AppendUint64(field, uint64(g.To))
	}
	return field
}

// Decode parses a field that has arrived at the instant now. ok is false if it is malformed.
func Decode(field []byte, now kafka.Instant) (r Reading, ok bool) {
	if len(field) < headerBytes || len(field) < headerBytes+int(field[2])*gapBytes {
		return Reading{}, false
	}
	timestamp := func(at int) kafka.Timestamp {
		return kafka.Timestamp(binary.BigEndian.Uint64(field[at:]))
	}
	r = Reading{Status: Status(field[0]), System: OriginOf(timestamp(3), now),
		Steady: field[1]&steadyFlag != 0, HasHistory: field[1]&historyFlag != 0}
	for i := range int(field[2]) {
		at := headerBytes + i*gapBytes
		r.Gaps = append(r.Gaps, Gap{timestamp(at), timestamp(at + 8)})
	}
	return r, true
}
