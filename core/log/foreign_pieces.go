package log

import "slices"

const (
	// generationPieces limits each generation of a pieceCache to 3 MiB, which is enough for about 500
	// readers in spans of the maximum length.
	generationPieces = 128 << 10
	// entryPieces is the size of a cache entry without its pieces, in pieces.
	entryPieces = 8
)

// dividedSpan has the pieces of a span. They omit the invalid batches.
type dividedSpan struct {
	// piece is the span when it was last divided. It may have grown since.
	piece
	pieces []piece
	// isUnconfirmed is set if the pieces could not be compared with the span's digest.
	isUnconfirmed bool
	// The pieces are valid while the segment's Rewrites equals rewrites.
	rewrites int
}

// spanKey is the Serial of a segment, and the position at which one of its spans starts.
type spanKey struct{ segment, from int64 }

// pieceCache has the divided spans of a Home's logs. When the recent generation is full, the spans
// that were not used during it are dropped.
type pieceCache struct {
	recent, older map[spanKey]dividedSpan
	recentPieces  int
}

func (c *pieceCache) get(key spanKey) (dividedSpan, bool) {
	if d, ok := c.recent[key]; ok {
		return d, true
	}
	d, ok := c.older[key]
	if ok {
		c.put(key, d)
	}
	return d, ok
}

func (c *pieceCache) put(key spanKey, d dividedSpan) {
	if c.recent == nil || c.recentPieces >= generationPieces {
		*c = pieceCache{recent: map[spanKey]dividedSpan{}, older: c.recent}
	}
	c.recent[key] = d
	c.recentPieces += entryPieces + len(d.pieces)
}

// divisionOf returns what is divided of a span, which may be nothing.
func (v *verifier) divisionOf(sp span) dividedSpan {
	d, ok := v.log.home.divided.get(spanKey{v.segment.Serial, sp.from.Position})
	if ok && d.rewrites == v.segment.Rewrites && d.end <= sp.to.Position {
		return d
	}
	return v.undivided(sp)
}

func (v *verifier) undivided(sp span) dividedSpan {
	return dividedSpan{piece: piece{from: sp.from.Position, end: sp.from.Position},
		rewrites: v.segment.Rewrites}
}

// remember adds the remaining pieces of a span to d, and stores the result.
func (v *verifier) remember(d dividedSpan, sp span, pieces []piece) dividedSpan {
	d.end, d.sum = sp.to.Position, sp.Sum
	d.pieces = slices.Concat(d.pieces, pieces)
	if home := v.log.home; home.files == v.segment.Pool { // the log may have moved to another disk
		home.divided.put(spanKey{v.segment.Serial, d.from}, d)
	}
	return d
}
