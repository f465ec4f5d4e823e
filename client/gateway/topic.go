package gateway

// All returns the topic's partitions.
func (t Topic) All() (all []TopicPartition) {
	for p := range t.Partitions {
		all = append(all, TopicPartition{Topic: t.Name, Partition: p})
	}
	return all
}
