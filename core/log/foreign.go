package log

import (
	"errors"
	"sort"

	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/log/internal/batchfile"
	"odradek/core/log/internal/digest"
	"odradek/core/log/internal/fileio"
	"odradek/core/log/internal/index"
	"odradek/core/log/internal/segment"
	"odradek/core/task"
)

// A lost or misdirected write can leave blocks of another segment in a file. Their batches are
// foreign: each may be valid, with fitting offsets and leader epoch. Verification therefore
// compares the batch headers with the segment's digests (package digest) before it accepts a batch.
//
// A digest covers a span of up to several megabytes. The first read in a long span compares all of
// it, and divides it into pieces with digests of their own, which are kept in memory. Each read
// then compares only its pieces.
//
// foreign_pieces.go caches the pieces, foreign_locate.go and foreign_offsets.go handle a mismatch,
// foreign_repair.go the repair, and foreign_unknown.go the batches without digests.

const (
	errForeign defect = "the batches are not the ones that were written"
	// piecesPerSpan is the number of pieces in a span that has not been merged.
	piecesPerSpan = 8
)

// span is a digest.Span with both of its boundaries.
type span struct {
	from, to index.Boundary
	digest.Digest
}

func (sp span) positions() digest.Range {
	return digest.Range{From: sp.from.Position, End: sp.to.Position}
}

// piece is the positions [from, end), and the digest.Digest.Sum of their batches.
type piece struct {
	from, end int64
	sum       digest.Sum
}

// checkOwn compares the batches in a range with their digests, for a caller that reads them without
// Verify. It returns a corrupt range among them, or a read error. It skips a segment that
// is being truncated or is no longer part of the log.
func (l *Log) checkOwn(t *task.Task, s *segment.Segment, r digest.Range) error {
	_, err := l.confirm(t, s, r)
	return err
}

// confirm is like checkOwn, and also returns the first span that it could not compare, or nil.
func (l *Log) confirm(t *task.Task, s *segment.Segment, r digest.Range) (*unconfirmedSpan, error) {
	if r.From >= r.End || !l.isValid(l.cursorAt(s)) {
		return nil, nil
	}
	v := verifier{log: l, task: t, until: r.End, onlyCompares: true}
	err := v.with(s, func() error {
		for at := r.From; at < min(r.End, v.end.Position); at = v.ownEnd {
			if err := v.compareAt(at); err != nil {
				return err
			}
		}
		return nil
	})
	if errors.Is(err, ErrInterrupted) {
		return l.confirm(t, s, r)
	}
	if c := s.CorruptionWithin(r, l.LocalStartOffset()); c != nil {
		return nil, (*Corruption)(c)
	}
	return v.unconfirmed, err
}

// spanAt returns the span that contains a position.
func (v *verifier) spanAt(position int64) span {
	i := v.spans.Find(position)
	own := v.spans.At(i)
	found := span{from: index.Boundary{Base: v.segment.Base},
		to: index.Boundary{Base: own.Next, Position: own.End}, Digest: own.Digest}
	if i > 0 {
		previous := v.spans.At(i - 1)
		found.from = index.Boundary{Base: previous.Next, Position: previous.End}
	}
	return found
}

func (v *verifier) pieceBytes() int64 { return v.segment.Pool.SpanBytes / piecesPerSpan }

// compareAt compares the batches around a position with their digest, records foreign ones as
// corrupt, and advances ownEnd past the position.
func (v *verifier) compareAt(position int64) error {
	sp := v.spanAt(position)
	v.ownEnd = sp.to.Position
	if !sp.IsKnown() {
		return nil
	}
	d := v.divisionOf(sp)
	if d.isUnconfirmed {
		v.noteGarbled(sp)
	}
	next := piece{from: d.end, end: sp.to.Position, sum: sp.Sum - d.sum}
	if position >= next.from && next.end-next.from > v.pieceBytes() {
		var pieces []piece
		var sum digest.Sum
		err := fileio.Reread(func() (err error) {
			pieces, sum, err = v.lookAhead(sp).divide(digest.Range{From: next.from, End: next.end})
			return err
		})
		if errors.Is(err, env.ErrIO) && next.end-next.from > verifyStepBytes {
			v.noteUnconfirmed(sp, err)
			return nil // a bad sector must not make megabytes around it unreadable
		}
		if unlessDefect(err) != nil {
			return err
		}
		if err != nil || sum != next.sum {
			return v.handleMismatch(sp)
		}
		d = v.remember(d, sp, pieces)
		if v.onlyCompares {
			return nil
		}
	}
	if position < d.end {
		i := sort.Search(len(d.pieces), func(i int) bool { return d.pieces[i].end > position })
		if i == len(d.pieces) { // the rest is corrupt
			v.ownEnd = d.end
			return nil
		}
		next = d.pieces[i]
	}
	matches, err := v.matches(next)
	if err == nil && !matches {
		return v.handleMismatch(sp)
	}
	v.ownEnd = next.end
	return err
}

// matches compares a piece with the file. It reads all of the piece's headers at once, so that the
// verification of their batches sees the same bytes.
func (v *verifier) matches(p piece) (bool, error) {
	_, err := v.bytesAt(p.from, int(min(p.end-p.from, v.pieceBytes()+batch.HeaderSize)))
	if err != nil {
		return false, unlessDefect(err)
	}
	found, err := v.readPiece(digest.Range{From: p.from, End: p.end})
	return err == nil && found == p, unlessDefect(err)
}

// lookAhead returns another verifier that is confined to a span.
func (v *verifier) lookAhead(sp span) *verifier {
	ahead := &verifier{cursor: v.cursor, log: v.log, task: v.task, end: sp.to}
	ahead.Boundary = sp.from
	return ahead
}

// divide returns the pieces of a range, and their total.
func (v *verifier) divide(r digest.Range) (pieces []piece, sum digest.Sum, _ error) {
	for r.From < r.End {
		next, err := v.readPiece(r)
		if err != nil {
			return nil, 0, err
		}
		pieces = append(pieces, next)
		sum += next.sum
		r.From = next.end
	}
	return pieces, sum, nil
}

// readPiece follows the lengths in the batch headers for the first piece of a range. It checks
// nothing but those lengths.
func (v *verifier) readPiece(r digest.Range) (piece, error) {
	p := piece{from: r.From, end: r.From}
	for p.end < min(r.End, r.From+v.pieceBytes()) {
		if p.end+batch.HeaderSize > r.End {
			return p, errLength
		}
		raw, err := v.bytesAt(p.end, batch.HeaderSize)
		if err != nil {
			return p, err
		}
		b := batch.Batch(raw[:batch.HeaderSize])
		size := b.SizeInHeader()
		if size < batch.HeaderSize || p.end+size > r.End {
			return p, errLength
		}
		p.sum += digest.Of(p.end, batchfile.ReadHeader(b)).Sum
		p.end += size
	}
	return p, nil
}
