package consumer

import (
	"odradek/core/base/budget"
	"odradek/core/coordinator/group/internal/metadatahash"
	"odradek/core/kafka"
)

// hashBytes is the approximate memory of a cached hash.
const hashBytes = 56

// TopicHashes caches topic hashes for all groups of a shard. Hashing a large topic with racks
// takes 0.1 ms, and every join hashes all of the group's topics. Any topic change clears the cache.
// The zero value is ready to use.
type TopicHashes struct {
	// Account counts the cache, which stops growing when the budget is full.
	Account budget.Account

	version int64
	// byID holds the hashes computed while Topics.Version equals version. It is never iterated over,
	// so Go's random map order cannot affect the simulation.
	byID map[kafka.TopicID]int64
}

// Of returns the hash of a topic.
func (h *TopicHashes) Of(topics Topics, id kafka.TopicID, name string) int64 {
	if h.byID == nil || h.version != topics.Version() {
		h.Clear()
		h.version, h.byID = topics.Version(), map[kafka.TopicID]int64{}
	}
	hash, known := h.byID[id]
	if !known {
		racks := func(p kafka.Partition) []string { return topics.Racks(id, p) }
		hash = metadatahash.Topic(id, name, int(topics.PartitionCount(id)), racks)
		if h.Account.Fits(budget.Claim{HeldBytes: h.Account.Bytes(), Bytes: hashBytes}) {
			h.Account.Add(hashBytes)
			h.byID[id] = hash
		}
	}
	return hash
}

// Clear frees the cache.
func (h *TopicHashes) Clear() {
	h.byID = nil
	h.Account.Set(0)
}
