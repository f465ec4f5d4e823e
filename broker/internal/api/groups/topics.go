package groups

import (
	"iter"
	"maps"

	"odradek/core/kafka"
	"odradek/core/metadata/image"
)

// groupTopics adapts a metadata image to group.Topics.
type groupTopics struct {
	image *image.Image
	topicVersions
	deleting map[string]int
}

// topics returns the topics of the shard's current image.
func (h *Handler) topics() groupTopics { return groupTopics{h.Image, h.topicVersions, h.deleting} }

// topicVersions records when the topics last changed, as offsets in the metadata log.
type topicVersions struct {
	// changed is the offset of the last image that changed a topic or a broker's rack. created is the
	// offset of the last image that created a topic. Invariant: created <= changed.
	changed, created kafka.Offset
}

// recordCreations records the new topics of a new image.
func (v *topicVersions) recordCreations(at kafka.Offset, changes []image.TopicChange) {
	for _, change := range changes {
		if change.Old == nil || change.New != nil && change.New.ID != change.Old.ID {
			v.created = at
		}
	}
}

// Version implements group.Topics.
func (g groupTopics) Version() int64 { return int64(g.changed) }

// Created implements group.Topics.
func (g groupTopics) Created() int64 { return int64(g.created) }

// IsDeleting implements offset.Topics.
func (g groupTopics) IsDeleting(name string) bool { return g.deleting[name] > 0 }

// Names implements group.Topics.
func (g groupTopics) Names(first string) iter.Seq[string] {
	return func(yield func(string) bool) {
		for topic := range g.image.TopicsFrom(first) {
			if !yield(topic.Name) {
				return
			}
		}
	}
}

// Racks implements group.Topics.
func (g groupTopics) Racks(id kafka.TopicID, p kafka.Partition) (racks []string) {
	partition := g.image.Partition(kafka.TopicPartition{Topic: id, Partition: p})
	if partition == nil {
		return nil
	}
	for _, replica := range partition.Replicas {
		if broker := g.image.Broker(replica); broker != nil && broker.Rack != nil {
			racks = append(racks, *broker.Rack)
		}
	}
	return racks
}

// TopicID implements group.Topics.
func (g groupTopics) TopicID(name string) (kafka.TopicID, bool) {
	topic := g.image.Topic(name)
	if topic == nil {
		return kafka.TopicID{}, false
	}
	return topic.ID, true
}

// TopicName implements group.Topics.
func (g groupTopics) TopicName(id kafka.TopicID) (string, bool) {
	topic := g.image.TopicByID(id)
	if topic == nil {
		return "", false
	}
	return topic.Name, true
}

// PartitionCount implements group.Topics.
func (g groupTopics) PartitionCount(id kafka.TopicID) int32 {
	topic := g.image.TopicByID(id)
	if topic == nil {
		return 0
	}
	return int32(topic.PartitionCount())
}

// TopicsChanged records the topic changes of the image that the shard has just applied.
func (h *Handler) TopicsChanged(changes []image.TopicChange) {
	h.topicVersions.recordCreations(h.Image.Provenance().LastOffset, changes)
	racks := racksOf(h.Image)
	if len(changes) > 0 || !maps.Equal(racks, h.racks) { // a topic's hash covers its replicas' racks
		h.topicVersions.changed = h.Image.Provenance().LastOffset
		h.topicHashes.Clear()
	}
	h.racks = racks
}

func racksOf(i *image.Image) map[kafka.BrokerID]string {
	racks := map[kafka.BrokerID]string{}
	for broker := range i.Brokers() {
		if broker.Rack != nil {
			racks[broker.ID] = *broker.Rack
		}
	}
	return racks
}
