package task

// PartitionCount returns the partition count of a source topic.
func (o *Operator) PartitionCount(topic string) int32 { return o.task.config.Partitions[topic] }
