package instance

import (
	"slices"
	"time"

	"odradek/client/gateway"
	"odradek/schema/registry/state"
)

// Snapshot is the immutable content of the topics between two transactions.
type Snapshot struct {
	// State is the content of the main topic.
	State *state.State
	// Foreign reports that the main topic has only another application's records, and that its name
	// may be a mistake. The registry must not change it.
	Foreign bool

	ids      *state.State // the content of the second topic
	earlier  *state.State // the floors that this process saw before it last reloaded
	topicIDs [topicCount][16]byte
	next     Offsets
	load     int     // counts the follower's loads
	recent   []int64 // the offsets of the second topic's last records
	// endsInMarker reports that the main topic's last offset is not that of a record.
	endsInMarker bool
	// unobserved is the time from the topics' last record until the load began. It is not positive
	// once an instance has written since.
	unobserved time.Duration
}

// TopicID returns the ID of the main topic.
func (s *Snapshot) TopicID() [16]byte { return s.topicIDs[schemasTopic] }

func (s *Snapshot) end() gateway.End {
	return gateway.End{TopicID: s.TopicID(), Offset: s.next[schemasTopic]}
}

// floors returns the highest ID that any source knows for each context.
func (s *Snapshot) floors() []state.Floor {
	return withFloors(s.earlier, s.State, s.ids).Floors()
}

// withFloors returns a fork of base that also has the floors of the other states.
func withFloors(base *state.State, others ...*state.State) *state.State {
	merged := base.Fork()
	for _, other := range others {
		for _, r := range merged.Unrecorded(other.Floors()) {
			_ = merged.Apply(r) // a floor's record is valid
		}
	}
	return merged
}

// lost returns the floors that are above every ID in the main topic.
func (s *Snapshot) lost() []state.Floor {
	return slices.DeleteFunc(s.floors(),
		func(f state.Floor) bool { return f.ID <= s.State.HighestID(f.Context) })
}

// remembersMore reports whether this process knows a higher ID than both topics have.
func (s *Snapshot) remembersMore() bool {
	return slices.ContainsFunc(s.earlier.Floors(), func(f state.Floor) bool {
		return f.ID > max(s.State.HighestID(f.Context), s.ids.HighestID(f.Context))
	})
}

// committed reports whether the transaction that began at an earlier snapshot has committed. It is
// not known after a reload, because compaction may have removed the transaction's first record.
func (s *Snapshot) committed(start *Snapshot) (committed, known bool) {
	offset := start.next[idsTopic]
	_, committed = slices.BinarySearch(s.recent, offset)
	return committed, s.load == start.load && s.next[idsTopic] > offset &&
		(len(s.recent) < recentMax || s.recent[0] <= offset)
}
