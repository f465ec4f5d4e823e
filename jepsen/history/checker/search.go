package checker

import (
	"maps"
	"slices"

	"github.com/anishathalye/porcupine"
)

// windowClaims is the number of claims in one search. Porcupine's memory is quadratic in it.
const windowClaims = 128

// search has Porcupine linearize all claims of a partition, and returns the first window for which
// it cannot.
//
// Windows are cut by position in the log, so the history needs no quiet moment. No claim must
// precede one of an earlier window, so those windows pass on only their log, and for each limit the
// latest call: the log cannot have grown past that limit any earlier.
func (a *analysis) search(size int) (rejected []claim) {
	var passed state
	var begin moment
	latestCalls := map[int64]moment{}
	for window := range slices.Chunk(a.claims, size) {
		if a.expired() {
			return nil
		}
		p := &problem{analysis: a, initial: passed}
		for _, limit := range slices.Sorted(maps.Keys(latestCalls)) {
			if limit < window[0].position() {
				begin = max(begin, latestCalls[limit])
				delete(latestCalls, limit)
			} else {
				p.members = append(p.members, &claim{limit: limit, call: latestCalls[limit], ret: never})
			}
		}
		p.begin = begin
		for i := range window {
			c := &window[i]
			p.members = append(p.members, c)
			passed.log = p.extend(passed.log, c.appended)
			passed.end = max(passed.end, c.reach)
			latestCalls[c.limit] = max(latestCalls[c.limit], c.call)
		}
		p.lookAhead()
		if p.solve() != porcupine.Ok {
			return window
		}
		a.searched += len(window)
	}
	return nil
}
