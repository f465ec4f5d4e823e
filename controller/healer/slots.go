package healer

import (
	"cmp"
	"slices"

	"odradek/core/metadata/record"
	"odradek/core/order"
	"odradek/core/placement"
	"odradek/core/protocol/healing/healingconfig"
)

// freeSlots returns how many moves may join the running ones. It is negative if they are too many.
// A move that cannot copy must not keep others from starting, unless its leader is only stalled and
// about to hand over.
func (s *state) freeSlots(running []*move) int {
	free := s.movesMax
	for _, m := range running {
		if p := s.Image.Partition(m.Partition); s.canCopy(m, p) || s.canBeLed(p) {
			free--
		}
	}
	return free
}

// cancelSurplus restores the limit after a move has resumed, or an operator has lowered the limit.
// A new controller first awaits the reports, or it could discard a nearly complete replica.
// A move resumes with the election of a leader, which never waits for the healer. The rate limit
// holds during the surplus too.
func (h *Healer) cancelSurplus(running []*move) (records []record.Record) {
	surplus := -h.freeSlots(running)
	if surplus <= 0 || h.isStarting() {
		return nil
	}
	candidates := slices.Concat(h.cancellable(running))
	for _, m := range candidates[:min(surplus, len(candidates))] {
		records = append(records, h.cancel(m, "the moves exceed "+healingconfig.MovesMax)...)
	}
	return records
}

// displaceMove frees a slot for a replacement, unless all moves are urgent.
func (h *Healer) displaceMove() []record.Record {
	optional, _ := h.cancellable(h.moves)
	if len(optional) == 0 {
		return nil
	}
	return h.cancel(optional[0], displaced)
}

// cancellable returns the running moves that may give up their slots, starting with those that have
// copied least. A replacement is urgent, unless its target has been absent for a while.
func (h *Healer) cancellable(running []*move) (optional, urgent []*move) {
	running = slices.Clone(running)
	order.SortStable(running, func(a, b *move) int { return cmp.Compare(a.copied, b.copied) })
	for _, m := range running {
		p := h.Image.Partition(m.Partition)
		if !h.mayCancel(m, p) {
			continue
		}
		replaces := m.Reason == placement.ForReplication || h.isLost(p, m.Source)
		if replaces && h.timeAbsent(p, m.Target) < h.delay/4 {
			urgent = append(urgent, m)
		} else {
			optional = append(optional, m)
		}
	}
	return optional, urgent
}
