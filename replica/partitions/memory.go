package partitions

import (
	"odradek/core/assert"
	"odradek/core/base/budget"
)

const (
	// newProducerBytes estimates what a producer's first batch adds to log.Log.ProducerBytes.
	newProducerBytes = 48
	// excessWeight stops an application after about a third of the reserve that its topic may use.
	excessWeight = 16
)

// topicMemory counts the producers and segments of a topic's partitions on a shard.
type topicMemory struct {
	producers  budget.Account
	segments   budget.Account
	owner      string
	partitions int
	// excess is what each application has added since the topic reached its share, or nil.
	excess *[budget.Applications]int64
}

// beginCounting adds a new partition's state to the budget.
func (h *Hosted) beginCounting() {
	tbl := h.table
	h.memory = tbl.memory[h.Partition.Topic]
	if h.memory == nil {
		h.memory = &topicMemory{
			producers: tbl.Budget.Open(budget.Producers),
			segments:  tbl.Budget.Open(budget.Segments),
			owner:     "topic " + h.Topic,
		}
		tbl.memory[h.Partition.Topic] = h.memory
	}
	h.memory.partitions++
	h.Log.LimitSegments(h.memory.admitsSegment)
	h.recount()
}

// endCounting returns a removed partition's state to the budget.
func (h *Hosted) endCounting() {
	h.memory.producers.Add(-h.producerBytes)
	h.memory.segments.Add(-h.segmentBytes)
	h.memory.partitions--
	if h.memory.partitions == 0 {
		assert.That(h.memory.producers.Bytes() == 0, "a topic without partitions has no producers")
		assert.That(h.memory.segments.Bytes() == 0, "a topic without partitions has no segments")
		delete(h.table.memory, h.Partition.Topic)
	}
	h.memory = nil
}

func (h *Hosted) recount() {
	if bytes := h.Log.ProducerBytes(); bytes != h.producerBytes && h.memory != nil {
		h.memory.producers.Add(bytes - h.producerBytes)
		h.producerBytes = bytes
	}
	if bytes := h.Log.SegmentMemoryBytes(); bytes != h.segmentBytes && h.memory != nil {
		h.memory.segments.Add(bytes - h.segmentBytes)
		h.segmentBytes = bytes
	}
}

func (m *topicMemory) admitsSegment(bytes int64) bool {
	claim := budget.Claim{Owner: m.owner, HeldBytes: m.segments.Bytes(), Bytes: bytes}
	return m.segments.Admits(claim)
}

// AdmitsProducer reports whether the budget has room for a producer that is new to the partition.
//
// The topic is the unit of fairness. Once it has its share, it may still use half of the memory
// that is left for other topics, but each application only a part of that. The one that leaks
// producers soon exhausts its part, and the topic's other applications can still start.
func (h *Hosted) AdmitsProducer(clientID []byte) bool {
	m := h.memory
	held := m.producers.Bytes()
	claim := budget.Claim{Owner: m.owner, HeldBytes: held, Bytes: newProducerBytes}
	if m.producers.Fits(claim) {
		m.excess = nil
		return true
	}
	if m.excess == nil {
		m.excess = new([budget.Applications]int64)
	}
	excess := &m.excess[budget.Application(string(clientID))]
	claim.Owner += ", client " + string(clientID)
	claim.HeldBytes = min(held, held/2+*excess*excessWeight)
	if !m.producers.Admits(claim) {
		return false
	}
	*excess += newProducerBytes
	return true
}
