package groups

import "odradek/core/coordinator/group/consumer"

// Topics returns the shard's metadata as its group coordinators see it.
func (h *Handler) Topics() consumer.Topics { return h.topics() }
