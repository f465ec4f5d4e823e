package state

import "math"

// elapsedShare limits one skip to a part of the remaining IDs, which at first is about a year's
// seconds. A wrong clock therefore cannot exhaust them.
const elapsedShare = 64

// Started returns a record whose timestamp dates a backup of an unused registry. It has a value, so
// compaction keeps it.
func Started() Record { return key{Type: keyNoop, Subject: startedSubject}.record(struct{}{}) }

// MayHaveSkipped reports whether a release with SkipElapsed has changed the state.
func (s *State) MayHaveSkipped() bool { return s.formerFloors != nil }

// SkipElapsed returns the records that skip one ID for each tick of a period in which the registry
// may have assigned IDs that it no longer knows.
//
// A snapshot of the brokers' disks has no trace of what followed it, so only the clock tells a
// return to it from a restart. Any skips that were lost are for parts of the same period. No ID is
// therefore reused, unless the lost schemas outnumber the ticks of the remaining parts.
func (s *State) SkipElapsed(ticks int64) []Record {
	return s.raiseFloors(s.restored.Restores, func(id int) int64 {
		from := int64(max(id, s.restored.Floor))
		return from + min(ticks, (math.MaxInt32-from)/elapsedShare)
	})
}
