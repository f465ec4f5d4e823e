package campaign

import (
	"slices"

	"odradek/sim/campaign/internal/crashpoints"
	"odradek/sim/disk"
)

// Places returns the disk operations at which crashes are aimed.
func Places() []disk.Place { return crashpoints.All() }

// PlacesHit says at which of the Places brokers have crashed.
type PlacesHit struct {
	// Places is how many there are, Hit at how many of them a crash came at any moment.
	Places, Hit int
	// Moments counts those before, amid and after the operations of all places, MomentsHit the
	// ones at which a crash came.
	Moments, MomentsHit int
	// Never are the places that were not hit, by name, and NeverAt the moments of the others
	// that were not.
	Never, NeverAt []string
	// Unnamed are places that brokers have come to and that Places does not have.
	Unnamed []string
}

// CountPlaces sums up what the disks of some runs have seen, as sim.Report.Places has it.
func CountPlaces(reached []disk.Reached) PlacesHit {
	var h PlacesHit
	seen := map[disk.Place]disk.Reached{}
	for _, r := range reached {
		seen[r.Place] = r
	}
	for _, p := range crashpoints.All() {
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
