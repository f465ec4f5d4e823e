package campaign

import (
	"slices"

	"odradek/sim/campaign/internal/shape"
	"odradek/sim/disk"
)

// PlacesHit summarizes which crash points were hit.
type PlacesHit struct {
	// Places counts all crash points, and Hit those with at least one crash.
	Places, Hit int
	// Each crash point has up to three moments: before, during and after the operation. Moments counts
	// them all, and MomentsHit those with a crash.
	Moments, MomentsHit int
	// Never names the crash points that were not hit. NeverAt names the moments without a crash at the
	// points that were hit.
	Never, NeverAt []string
	// Unnamed lists the disk operations that brokers performed but that are not crash points.
	Unnamed []string
}

// CountPlaces summarizes sim.Report.Places.
func CountPlaces(reached []disk.Reached) PlacesHit {
	var h PlacesHit
	seen := map[disk.Place]disk.Reached{}
	for _, r := range reached {
		seen[r.Place] = r
	}
	for _, p := range shape.AllCrashPoints() {
		var missed []string
		of := seen[p]
		delete(seen, p)
		for moment, crashes := range of.Crashes {
			if at := disk.Moment(moment); at == disk.Amid && !p.Verb.Lasts() {
				continue
			} else if crashes == 0 {
				missed = append(missed, at.String()+" "+p.String())
			} else {
				h.MomentsHit++
			}
			h.Moments++
		}
		h.Places++
		if of.Crashes == ([3]uint64{}) {
			h.Never = append(h.Never, p.String())
			continue
		}
		h.Hit++
		h.NeverAt = append(h.NeverAt, missed...)
	}
	for p := range seen {
		h.Unnamed = append(h.Unnamed, p.String())
	}
	slices.Sort(h.Unnamed)
	return h
}
