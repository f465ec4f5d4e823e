package task

// PartitionCount returns the partition count of a source topic.
func (o *Operator) PartitionCount(topic string) int32 { return o.task.config.Partitions[topic] }

// SourceCount returns the number of topics and patterns that the task reads.
func (o *Operator) SourceCount() int {
	return len(o.task.config.Graph.Subtopologies[o.task.config.Subtopology].Sources)
}

// TopicID returns the ID of a source topic or a changelog, or zero if it is unknown.
func (o *Operator) TopicID(topic string) [16]byte { return o.task.config.TopicIDs[topic] }
