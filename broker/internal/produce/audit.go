package produce

import "errors"

// Audit returns an error if a waiting request cannot time out. The simulator calls it between
// turns.
func (h *Handler) Audit() error {
	loop := h.World.Loop
	if loop.NextDeadline() <= loop.Now() {
		return nil // the sweep may be about to run
	}
	swept := loop.NextDeadline().Plus(-produceSweepInterval)
	for _, leg := range h.remoteLegs {
		if leg.produce.request.Acks != 0 && !leg.timeoutSent && leg.deadline < swept {
			return errors.New("no timer ends the wait of another shard's Produce request")
		}
	}
	for p := h.oldestProduce; p != nil; p = p.next {
		isLocal := len(p.legs[h.Index()].entries) == len(p.entries)
		if isLocal && p.request.Acks != 0 && !p.responded && p.deadline < swept {
			return errors.New("no timer ends the wait of a Produce request")
		}
	}
	return nil
}
