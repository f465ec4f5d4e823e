package partitions

import (
	"odradek/core/assert"
	"odradek/internal/base/budget"
)

const (
	// newProducerBytes estimates what a producer's first batch adds to log.Log.ProducerBytes.
	newProducerBytes = 48
	// excessWeight stops an application after about a third of the reserve that its topic may use.
	excessWeight = 16
)

// topicMemory is the producer state of a topic's partitions on a shard.
type topicMemory struct {
	account    budget.Account
	owner      string
	partitions int
	// excess is what each application has added since the topic reached its share, or nil.
	excess *[budget.Applications]int64
}

// beginCounting adds a new partition's producer state to the budget.
func (h *Hosted) beginCounting() {
	tbl := h.table
	h.memory = tbl.memory[h.Partition.Topic]
	if h.memory == nil {
		h.memory = &topicMemory{account: tbl.Budget.Open(budget.Producers), owner: "topic " + h.Topic}
		tbl.memory[h.Partition.Topic] = h.memory
	}
	h.memory.partitions++
	h.recount()
}

// endCounting returns a removed partition's producer state to the budget.
func (h *Hosted) endCounting() {
	h.memory.account.Add(-h.countedBytes)
	h.memory.partitions--
	if h.memory.partitions == 0 {
		assert.That(h.memory.account.Bytes() == 0, "a topic without partitions has no producers")
		delete(h.table.memory, h.Partition.Topic)
	}
	h.memory = nil
}

func (h *Hosted) recount() {
	if bytes := h.Log.ProducerBytes(); bytes != h.countedBytes && h.memory != nil {
		h.memory.account.Add(bytes - h.countedBytes)
		h.countedBytes = bytes
	}
}

// AdmitsProducer reports whether the budget has room for a producer that is new to the partition.
//
// The topic is the unit of fairness. Once it has its share, it may still use half of the memory
// that is left for other topics, but each application only a part of that. The one that leaks
// producers soon exhausts its part, and the topic's other applications can still start.
func (h *Hosted) AdmitsProducer(clientID []byte) bool {
	m := h.memory
	held := m.account.Bytes()
	claim := budget.Claim{Owner: m.owner, HeldBytes: held, Bytes: newProducerBytes}
	if m.account.Fits(claim) {
		m.excess = nil
		return true
	}
	if m.excess == nil {
		m.excess = new([budget.Applications]int64)
	}
	excess := &m.excess[budget.Application(string(clientID))]
	claim.Owner += ", client " + string(clientID)
	claim.HeldBytes = min(held, held/2+*excess*excessWeight)
	if !m.account.Admits(claim) {
		return false
	}
	*excess += newProducerBytes
	return true
}
