package replication

import (
	"slices"
	"time"

	"odradek/controller"
)

// fullFetchInterval is how often a follower that savesSpace fetches. It still needs the leader's
// logStartOffset, so that DeleteRecords frees space here.
const fullFetchInterval = time.Second

// savesSpace reports whether a follower discards the records that it fetches. Outside the ISR they
// would only use up the space that is reserved for metadata and internal topics.
func (h *partition) savesSpace() bool {
	return h.manager.World.Disk.Full() && !slices.Contains(h.ISR(), h.manager.Node.NodeID) &&
		!controller.IsInternal(h.Topic)
}

// skipsFetch reports whether a follower that savesSpace is left out of the next fetch.
func (h *partition) skipsFetch() bool {
	if !h.savesSpace() {
		return false
	}
	now := h.manager.World.Loop.Now()
	if now < h.nextFullFetch {
		return true
	}
	h.nextFullFetch = now.Plus(fullFetchInterval)
	return false
}
