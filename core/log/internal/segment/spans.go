package segment

import (
	"odradek/core/internal/fileio"
	"odradek/core/kafka"
	"odradek/core/log/internal/digest"
	"odradek/core/task"
)

// SpansBelow returns the spans that remain after a truncation to a position and offset. The span
// that is shortened loses its digest if its batches are unreadable or do not match.
func (s *Segment) SpansBelow(t *task.Task, position int64, next kafka.Offset) digest.Spans {
	var kept digest.Digest
	// Ignore the error: the batches that are truncated need not be readable.
	_ = fileio.Retry(t, func() (err error) {
		kept, err = s.digestBelow(t, position)
		return err
	})
	return s.Spans.Resized(position, next, kept)
}

// digestBelow returns the digest of the batches that precede a position in its span.
func (s *Segment) digestBelow(t *task.Task, position int64) (digest.Digest, error) {
	var at int64
	i := s.Spans.Find(position)
	if i > 0 {
		at = s.Spans.At(i - 1).End
	}
	if at == position || !s.Spans.At(i).IsKnown() {
		return digest.Digest{}, nil
	}
	span := s.Spans.At(i)
	w := s.NewWalker(t)
	var all, below digest.Digest
	for at < span.End {
		if at == position {
			below = all
		}
		h, err := w.At(at)
		if err != nil {
			return digest.Digest{}, err
		}
		all = all.Plus(digest.Of(at, h))
		at += h.Size
	}
	if all != span.Digest {
		return digest.Digest{}, nil
	}
	return below, nil
}

// RestoreSpans takes the spans from a State of this segment at its current size, and ignores any
// other State. Batches that it has no span for are unknown.
func (s *Segment) RestoreSpans(known State) {
	if known.Base == s.Base && known.Size == s.Size {
		s.Spans = known.Spans.Resized(s.Size, s.Next, digest.Digest{})
	}
}
