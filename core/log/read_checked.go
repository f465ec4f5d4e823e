package log

import (
	"errors"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/task"
)

// ReadChecked is like ReadCold, but first checks the CRC, offsets and leader epoch of each batch,
// and records corrupt ranges. Unlike Verify it compares no digests, so it reads little more than it
// returns, and accepts a valid batch of another log. ErrInterrupted means that the log changed, and
// the call can be retried.
//
// buffer, unless nil, is called with the length of the range, and returns an empty slice with at
// least that capacity, or nil. checked is then the range in that memory: the very bytes that were
// checked. If checked is nil, the caller must read the range from its file.
func (l *Log) ReadChecked(t *task.Task, offset, upTo kafka.Offset, maxBytes int, atLeastOne bool,
	buffer func(length int64) []byte) (r Range, checked []byte, err error) {
	// The headers tell which bytes to check. If one is corrupt, the check records it.
	r, err = l.ReadCold(t, offset, upTo, maxBytes, atLeastOne)
	if err != nil && !errors.Is(err, ErrCorrupt) {
		return Range{}, nil, err
	}
	v := verifier{log: l, task: t}
	length := int64(maxBytes)
	if r.Length > 0 {
		length = r.Length
		v.kept = keptBytes{from: int64(r.Position), end: int64(r.Position)}
		v.until = v.kept.from + length + batch.HeaderSize
		if buffer != nil {
			v.kept.bytes = buffer(length)
		}
		if v.kept.bytes != nil {
			v.kept.end += length
		}
	}
	if err := v.resume(offset, length); err != nil {
		return Range{}, nil, err
	}
	l.NoteVerifiedRead(offset, v.Base, t.Now())

	// The range now stops before any corrupt batch.
	r, err = l.ReadCold(t, offset, upTo, maxBytes, atLeastOne)
	if err != nil || r.Length == 0 {
		return r, nil, err
	}
	if !l.isValid(&v.cursor) {
		return Range{}, nil, ErrInterrupted
	}
	isKept := r.segment == v.segment && int64(r.Position) == v.kept.from &&
		r.Length <= min(int64(len(v.kept.bytes)), v.Position-v.kept.from)
	if !isKept {
		return r, nil, nil
	}
	return r, v.kept.bytes[:r.Length], nil
}

// keptBytes is the positions [from, end) of a segment, which a verifier reads into its caller's
// memory instead of its window. bytes has those that it has read so far.
type keptBytes struct {
	from, end int64
	bytes     []byte
}

// keptAt is bytesAt for bytes that are kept.
func (v *verifier) keptAt(position int64, need int) ([]byte, error) {
	k := &v.kept
	for have := int64(len(k.bytes)); k.from+have < position+int64(need); have = int64(len(k.bytes)) {
		step := k.bytes[have:min(have+verifyStepBytes, k.end-k.from)]
		n, err := v.readStep(step, k.from+have, 1)
		if err != nil {
			return nil, err
		}
		k.bytes = k.bytes[:len(k.bytes)+n]
	}
	return k.bytes[position-k.from:], nil
}
