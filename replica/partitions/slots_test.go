package partitions

import "testing"

// counters is a component with one integer of state per partition.
type counters struct {
	Observer
	states []*int
}

func (c *counters) Removed(h *Hosted) { ClearState(c.states, h) }

func TestAReusedSlotSharesNoState(t *testing.T) {
	c := &counters{}
	table := &Table{observer: c}
	removed, kept := &Hosted{slot: table.slots.allocate()}, &Hosted{slot: table.slots.allocate()}
	unused := &Hosted{slot: table.slots.allocate()}
	*StateOf(&c.states, removed), *StateOf(&c.states, kept) = 1, 2
	table.releaseSlot(unused)
	table.releaseSlot(removed)

	next := &Hosted{slot: table.slots.allocate()}
	if next.slot != 1 {
		t.Fatalf("the next partition has slot %d, want the free slot 1", next.slot)
	}
	*StateOf(&c.states, removed) = 3
	if got := *StateOf(&c.states, next); got != 0 {
		t.Errorf("the next partition starts with state %d", got)
	}
	if got := *StateOf(&c.states, kept); got != 2 {
		t.Errorf("another partition's state changed to %d", got)
	}
	if allocs := testing.AllocsPerRun(10, func() { StateOf(&c.states, next) }); allocs != 0 {
		t.Errorf("StateOf allocates %v times for an existing state", allocs)
	}
}
