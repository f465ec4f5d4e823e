package replication

import (
	"slices"
	"time"

	"odradek/controller"
)

// The controller keeps a follower in a full or stalled directory out of the ISR.

// impairedFetchInterval is how often such a follower fetches. It still needs the leader's
// logStartOffset, so that DeleteRecords frees space here. Each fetch at the log end makes the
// leader propose it for the ISR.
const impairedFetchInterval = time.Second

// savesSpace reports whether a follower discards the records that it fetches. Outside the ISR they
// would only use up the space that is reserved for metadata and internal topics.
func (h *partition) savesSpace() bool {
	return h.Dir.Disk.Full() && !h.isInISR() && !controller.IsInternal(h.Topic)
}

func (h *partition) isInISR() bool { return slices.Contains(h.ISR(), h.manager.Node.NodeID) }

// skipsFetch reports whether a follower's directory keeps it out of the next fetch. The log end
// offset in a blocked directory may not be durable, and its appends would delay other directories.
func (h *partition) skipsFetch() bool {
	if h.Dir.IsBlocked() || h.IsUnresponsive() || h.Truncating {
		return true
	}
	if !h.savesSpace() && (!h.Dir.IsStalled() || h.isInISR()) {
		return false
	}
	now := h.manager.World.Loop.Now()
	if now < h.nextImpairedFetch {
		return true
	}
	h.nextImpairedFetch = now.Plus(impairedFetchInterval)
	return false
}
