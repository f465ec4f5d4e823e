package partitions

// A component keeps its per-partition state in its own slice, which it indexes with StateOf. Each
// hosted partition has a slot, a small index that is reused after the partition is removed, so the
// request path needs no map lookup.

// noSlot is the slot of a partition that has been removed.
const noSlot = 0

// slots allocates the slots of a shard's partitions, starting at 1.
type slots struct {
	last int
	free []int
}

func (s *slots) allocate() int {
	if n := len(s.free); n > 0 {
		slot := s.free[n-1]
		s.free = s.free[:n-1]
		return slot
	}
	s.last++
	return s.last
}

// releaseSlot notifies the observer, which clears a removed partition's state, and frees the slot.
func (tbl *Table) releaseSlot(h *Hosted) {
	tbl.observer.Removed(h)
	tbl.slots.free = append(tbl.slots.free, h.slot)
	h.slot = noSlot
}

// StateOf returns the element of states for a partition, which starts as the zero T. After
// Observer.Removed, each call returns a new zero T. Code that needs the state beyond that point
// must keep the pointer.
func StateOf[T any](states *[]*T, h *Hosted) *T {
	if h.slot == noSlot {
		return new(T)
	}
	for len(*states) <= h.slot {
		*states = append(*states, nil)
	}
	if (*states)[h.slot] == nil {
		(*states)[h.slot] = new(T)
	}
	return (*states)[h.slot]
}

// PeekState is like StateOf, but returns nil instead of creating the element.
func PeekState[T any](states []*T, h *Hosted) *T {
	if h.slot >= len(states) {
		return nil
	}
	return states[h.slot]
}

// ClearState deletes the element of states for a partition. Every user of StateOf must call it from
// Observer.Removed, or the slot's next partition inherits the state.
func ClearState[T any](states []*T, h *Hosted) {
	if h.slot < len(states) {
		states[h.slot] = nil
	}
}
