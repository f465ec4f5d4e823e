package produce

import "errors"

// Audit returns an error if a waiting leg cannot time out, or timedOutBytes is wrong. The simulator
// calls it between turns.
func (h *Handler) Audit() error {
	loop := h.World.Loop
	if loop.NextDeadline() <= loop.Now() {
		return nil // the sweep may be about to run
	}
	swept := loop.NextDeadline().Plus(-sweepInterval)
	timedOutBytes := 0
	for _, leg := range h.tracked {
		if leg.produce.request.Acks != 0 && !leg.timedOut && leg.deadline < swept {
			return errors.New("no timer ends the wait of a Produce request")
		}
		if leg.timedOut && leg.isQueued() {
			timedOutBytes += leg.produce.bodyBytes
		}
	}
	if timedOutBytes != h.timedOutBytes {
		return errors.New("the size of the timed-out Produce requests is miscounted")
	}
	return nil
}
