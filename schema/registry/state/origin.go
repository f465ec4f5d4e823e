package state

import "hash/crc32"

// Origin identifies the files of the broker that an instance is a part of. Unlike the clock, it
// shows a return to a backup however little time has passed. It is zero if it is unknown.
type Origin struct {
	Directory string // is the same in a copy of the files
	Copy      string // differs between copies
	Copied    bool   // the files themselves show that they are a copy
}

// Knows reports whether the state has recorded an origin.
func (s *State) Knows(o Origin) bool {
	recorded, _ := s.origins.get(o.Directory)
	return recorded == o.Copy
}

// Adopt returns the records that note an origin. If the state has another copy of its directory,
// they also skip the IDs which that copy may have assigned since. Release 0.4 noted no origin, and
// neither does an unused registry, so those depend on Origin.Copied, which needs a copy that keeps
// modification times. Moving the directory to another file system skips IDs too. On such a
// copy, even a registry whose topics were deleted starts above idBlock.
func (s *State) Adopt(o Origin) (records []Record, skipped bool) {
	if s.Knows(o) {
		return nil, false
	}
	_, noted := s.origins.get(o.Directory)
	skipped = noted || o.Copied
	if skipped {
		// Several restores of one backup reach the same block, so each starts elsewhere in it.
		start := crc32.ChecksumIEEE([]byte(o.Copy)) % (idBlock / 4)
		records = s.raiseFloors(s.restored.Restores,
			func(id int) int64 { return blockAfter(id, 1) + int64(start) })
	}
	note := key{Type: keyNoop, Subject: originPrefix + o.Directory}.record(o.Copy)
	return append(records, note), skipped
}

// SkipBelow returns the records that keep every context from assigning an ID below idMin.
func (s *State) SkipBelow(idMin int32) []Record {
	floor := int(idMin) - 1
	if floor <= s.restored.Floor {
		return nil
	}
	return s.raiseFloors(s.restored.Restores, func(id int) int64 { return int64(max(id, floor)) })
}
