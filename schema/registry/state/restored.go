package state

import "math"

// A restore can lose the latest schemas, while records and clients still have their IDs. Nothing
// shows which IDs those were, so each restore moves every context to a new block of IDs. That is
// safe unless a context has used half a block since its last upload.
const idBlock = 1_000_000

// Restores identifies the restores that a registry has been through. It comes from the cluster, so
// it also counts those after which nothing was uploaded.
type Restores struct {
	// Generation is that of the cluster's latest restore, and Topic counts those of the topic.
	Generation int64 `json:"generation"`
	Topic      int64 `json:"topic"`
	// Losses counts the times that the topic alone has lost records, and was recovered in place.
	Losses int64 `json:"losses"`
}

// restoredValue records that the IDs of Restores have been skipped.
type restoredValue struct {
	Restores
	// Floor applies to every context, because a whole context may have been lost.
	Floor int `json:"floor"`
}

// SkipLostIDs returns the records that reserve the IDs which restores may have lost, or none if the
// state has them. If only a prefix is kept, the IDs are skipped again.
func (s *State) SkipLostIDs(r Restores) []Record {
	if r == (Restores{}) || r == s.restored.Restores {
		return nil
	}
	// A count falls if the topic is replaced, or the cluster moves to another bucket.
	restores := max(0, r.Generation-s.restored.Generation) + max(0, r.Topic-s.restored.Topic)
	losses := max(0, r.Losses-s.restored.Losses)
	blocks := max(1, restores+losses)
	return s.raiseFloors(r, func(id int) int64 { return blockAfter(id, blocks) })
}

// blockAfter returns the start of a block, counted from the one that starts nearest to an ID.
func blockAfter(id int, blocks int64) int64 {
	nearest := (int64(id) + idBlock/2) / idBlock
	return (nearest + blocks) * idBlock
}

// raiseFloors returns the records that raise the floors of all contexts, even of unknown ones.
func (s *State) raiseFloors(r Restores, raise func(id int) int64) (records []Record) {
	skip := func(id int) int { return int(min(raise(id), math.MaxInt32)) }
	for _, f := range s.Floors() {
		records = append(records, Floor{f.Context, skip(f.ID)}.Record())
	}
	value := restoredValue{Restores: r, Floor: skip(s.restored.Floor)}
	return append(records, key{Type: keyNoop, Subject: restoredSubject}.record(value))
}
