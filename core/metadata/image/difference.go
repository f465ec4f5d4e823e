package image

import "odradek/core/kafka"

// Difference computes the changes between two images by comparing them. It is used when there is no
// delta, as after a node installs a snapshot. Configs and Brokers may include unchanged entries.
func Difference(from, to *Image) Changes {
	var changes Changes
	for old := range from.Topics() {
		if next := to.TopicByID(old.ID); next == nil {
			changes.Topics = append(changes.Topics, TopicChange{Old: old})
		}
	}
	for next := range to.Topics() {
		if old := from.TopicByID(next.ID); old != next {
			changes.Topics = append(changes.Topics, TopicChange{Old: old, New: next})
		}
	}
	for resource := range from.Configs() {
		changes.Configs = append(changes.Configs, resource)
	}
	for resource := range to.Configs() {
		if len(from.Config(resource).Entries()) == 0 {
			changes.Configs = append(changes.Configs, resource)
		}
	}
	changes.Brokers = brokersOf(from, to)
	return changes
}

// brokersOf returns the union of the broker IDs in both images.
func brokersOf(from, to *Image) (ids []kafka.BrokerID) {
	for b := range from.Brokers() {
		ids = append(ids, b.ID)
	}
	for b := range to.Brokers() {
		if from.Broker(b.ID) == nil {
			ids = append(ids, b.ID)
		}
	}
	return ids
}
