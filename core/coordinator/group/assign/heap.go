package assign

// memberHeap is a min-heap of member indices, ordered by less. Only the first member's load may
// change, and the caller must then call fixFirst.
type memberHeap struct {
	members []int32
	less    func(a, b int32) bool
}

// newMemberHeap builds a heap in place.
func newMemberHeap(members []int32, before func(a, b int32) bool) *memberHeap {
	r := &memberHeap{members, before}
	for i := len(members)/2 - 1; i >= 0; i-- {
		r.down(i)
	}
	return r
}

func (h *memberHeap) len() int     { return len(h.members) }
func (h *memberHeap) first() int32 { return h.members[0] }

// fixFirst restores the heap order after the first member's load has changed.
func (h *memberHeap) fixFirst() { h.down(0) }

// pop removes the first member.
func (h *memberHeap) pop() {
	last := len(h.members) - 1
	h.members[0] = h.members[last]
	h.members = h.members[:last]
	h.down(0)
}

func (h *memberHeap) down(i int) {
	for {
		first := i
		for child := 2*i + 1; child <= 2*i+2 && child < len(h.members); child++ {
			if h.less(h.members[child], h.members[first]) {
				first = child
			}
		}
		if first == i {
			return
		}
		h.members[i], h.members[first] = h.members[first], h.members[i]
		i = first
	}
}
