package log

import (
	"slices"

	"odradek/core/batch"
	"odradek/core/log/internal/batchfile"
	"odradek/core/log/internal/digest"
	"odradek/core/log/internal/index"
)

// A span can differ from its digest because of foreign batches, or because a header is corrupt.
// The valid batches around a corrupt header must stay readable, so there are three outcomes:
//
//	the digest matches once the lengths and    only the invalid batches are corrupt
//	CRCs of the invalid batches are corrected
//
//	no header is garbled                       the whole span is corrupt
//
//	otherwise                                  | valid ... | ? | valid ... | ? | valid ... |
//	                                                       |<---- corrupt ---->|
//
// In the last case, the valid batches at either end are kept only if the digest confirms the
// outermost one. Some of them may still be foreign: see Log.Unconfirmed.

// correctedMax is the number of invalid batches in a span whose CRCs are tried in all combinations.
const correctedMax = 8

// survey is the result of verifying each batch of a span on its own.
type survey struct {
	// pieces have the valid batches, and all is their digest.
	pieces []piece
	all    digest.Digest
	// invalid are the ranges between them.
	invalid []*Corruption
	// sums are the values that the invalid ranges may have added to the digest's Content.
	sums []uint32
	// garbled is set if some bytes in the place of a header cannot be a header of any log.
	garbled bool
}

// handleMismatch records the corrupt ranges of a span that differs from its digest, and divides the
// rest so that later reads need not repeat the work.
func (v *verifier) handleMismatch(sp span) error {
	d := v.undivided(sp)
	found, err := v.lookAhead(sp).survey()
	if err != nil {
		return err
	}
	pieces, sum, err := v.lookAhead(sp).divide(sp.positions())
	if unlessDefect(err) != nil {
		return err
	}
	corrupt := found.invalid
	switch {
	case err == nil && sum != sp.Sum && sum.Content() == sp.Sum.Content():
		found.pieces = pieces
		corrupt, err = v.locateMoved(sp, found)
		if err != nil {
			return err
		}
	case !found.explains(sp.Sum):
		corrupt = []*Corruption{found.unconfirmed(sp)}
		d.isUnconfirmed = found.garbled
	}
	if !v.log.isValid(&v.cursor) || d.rewrites != v.segment.Rewrites {
		return ErrInterrupted
	}
	for _, c := range corrupt {
		c.File = v.segment.Name
		v.segment.Absorb(c.stored())
		v.log.record(v.segment, c)
	}
	if d.isUnconfirmed {
		v.noteGarbled(sp)
	}
	v.remember(d, sp, found.pieces)
	return nil
}

// survey verifies the batches from the cursor to the verifier's end, and records nothing.
func (v *verifier) survey() (*survey, error) {
	found := &survey{sums: []uint32{0}}
	for v.Position < v.end.Position {
		h, err := v.check(v.Boundary)
		if err == nil {
			found.addValid(v.Position, h, v.pieceBytes())
			v.Boundary = index.Boundary{Base: h.Next, Position: v.Position + h.Size}
			continue
		}
		if !isDefect(err) {
			return nil, err
		}
		if err := v.surveyInvalid(found, h, err); err != nil {
			return nil, err
		}
	}
	return found, nil
}

func (s *survey) addValid(position int64, h batchfile.Header, pieceBytes int64) {
	n := len(s.pieces)
	if n == 0 || s.pieces[n-1].end != position || position-s.pieces[n-1].from >= pieceBytes {
		s.pieces = append(s.pieces, piece{from: position})
	}
	one := digest.Of(position, h)
	last := &s.pieces[len(s.pieces)-1]
	last.end = position + h.Size
	last.sum += one.Sum
	s.all = s.all.Plus(one)
}

// surveyInvalid adds the invalid range at the cursor, whose first header is h, and moves past it.
func (v *verifier) surveyInvalid(found *survey, h batchfile.Header, cause error) error {
	from := v.Boundary
	to, err := v.nextIntact(from.Position, h)
	if err != nil {
		return err
	}
	v.Boundary = to
	found.invalid = append(found.invalid, corruptRange(from, to, cause))
	_, chained, err := v.divide(digest.Range{From: from.Position, End: to.Position})
	if unlessDefect(err) != nil {
		return err
	}
	if err != nil { // the length is wrong, so assume a single batch
		found.garbled = true
		chained = digest.Of(from.Position, h).Sum
	} else {
		header, err := v.bytesAt(from.Position, batch.HeaderSize)
		if err != nil {
			return unlessDefect(err)
		}
		found.garbled = found.garbled || isGarbled(header)
	}
	h.CRC, err = v.checksum(digest.Range{From: from.Position, End: to.Position})
	var sums []uint32
	for _, sum := range found.sums {
		sums = append(sums, sum+chained.Content())
		if len(found.invalid) <= correctedMax {
			sums = append(sums, sum+digest.Of(from.Position, h).Sum.Content())
		}
	}
	found.sums = sums
	return unlessDefect(err)
}

// isGarbled reports whether a header is implausible. That of a batch which compaction has emptied
// counts too, because it resembles zeros.
func isGarbled(header batch.Batch) bool {
	offsets := int64(header.NextOffset() - header.BaseOffset())
	records := int64(header.RecordCount())
	const offsetsMax = 1 << 20
	return header.Magic() != batch.MagicV2 || records <= 0 || records > offsets ||
		offsets > offsetsMax
}

// explains reports whether the invalid ranges alone account for the difference from a digest.
func (s *survey) explains(sum digest.Sum) bool {
	return slices.Contains(s.sums, (sum - s.all.Sum).Content())
}

// unconfirmed returns the part of a span that may have foreign batches.
func (s *survey) unconfirmed(sp span) *Corruption {
	from, to := sp.from, sp.to
	if !s.garbled {
		return corruptRange(from, to, errForeign)
	}
	first, last := s.invalid[0], s.invalid[len(s.invalid)-1]
	if s.all.First == sp.First {
		from = index.Boundary{Base: first.Offset, Position: first.Position}
	}
	if s.all.Last == sp.Last {
		to = index.Boundary{Base: last.End, Position: last.Position + last.Length}
	}
	if from.Position < first.Position {
		return corruptRange(from, to, errForeign)
	}
	return corruptRange(from, to, first.Cause)
}

func corruptRange(from, to index.Boundary, cause error) *Corruption {
	return &Corruption{Position: from.Position, Length: to.Position - from.Position,
		Offset: from.Base, End: to.Base, Cause: cause}
}
