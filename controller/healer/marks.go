package healer

import (
	"odradek/controller/ledger"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
)

// marks edits the ledger's marks, with one record for each changed topic and mark.
type marks struct {
	image  *image.Image
	topics []*topicMarks
	byID   map[kafka.TopicID]*topicMarks
}

// topicMarks are the marked partitions of a topic. Invariant: cancelled is a subset of pinned.
type topicMarks struct {
	id                kafka.TopicID
	pinned, cancelled ledger.Partitions
}

func marksOf(img *image.Image, id kafka.TopicID) *topicMarks {
	return &topicMarks{id, ledger.Pinned.Of(img, id), ledger.Cancelled.Of(img, id)}
}

// of returns a topic's marks for modification.
func (m *marks) of(id kafka.TopicID) *topicMarks {
	if m.byID == nil {
		m.byID = map[kafka.TopicID]*topicMarks{}
	}
	if m.byID[id] == nil {
		m.byID[id] = marksOf(m.image, id)
		m.topics = append(m.topics, m.byID[id])
	}
	return m.byID[id]
}

// clear removes a topic's marks, and returns the number of partitions that had any.
func (m *marks) clear(id kafka.TopicID) int {
	topic := m.of(id)
	count := topic.pinned.Count()
	topic.pinned, topic.cancelled = nil, nil
	return count
}

func (m *marks) records() (records []record.Record) {
	for _, topic := range m.topics {
		records = append(records, ledger.Pinned.Put(m.image, topic.id, topic.pinned)...)
		records = append(records, ledger.Cancelled.Put(m.image, topic.id, topic.cancelled)...)
	}
	return records
}

// updateMarks pins the replicas that an operator has moved between directories. It also lifts a
// cancellation once the lost replica has returned or been removed, so that the next loss is
// repaired.
func (h *Healer) updateMarks() []record.Record {
	edit := marks{image: h.Image}
	for _, id := range h.manual {
		if h.Image.Partition(id) != nil {
			edit.of(id.Topic).pinned.Add(id.Partition)
		}
	}
	h.manual = nil
	if h.plan != nil {
		for _, id := range h.plan.cancelled {
			if p := h.Image.Partition(id); p != nil && !h.hasAbsent(p, p.Replicas) {
				edit.of(id.Topic).cancelled.Remove(id.Partition)
			}
		}
	}
	records := edit.records()
	if len(records) > 0 {
		h.revision++
	}
	return records
}
