package config

// MinISR is a topic's min.insync.replicas, or DefaultMinISR.
type MinISR int

// DefaultMinISR stands for a min.insync.replicas that is not set.
const DefaultMinISR MinISR = 0

// MinISR returns a topic's min.insync.replicas, given its overrides or Nothing.
func (l Layers) MinISR(topic Overrides) MinISR {
	_, isOverridden := topic.Get(MinInsyncReplicas)
	_, source, _ := l.BrokerValue(MinInsyncReplicas)
	// A standalone node can have the metadata of a cluster, but no follower.
	if !isOverridden && source == FromDefault && l.Clustered() {
		return DefaultMinISR
	}
	return MinISR(number(l.TopicValue(topic, MinInsyncReplicas)))
}

// For returns the ISR size that acks=all requires of a partition with that replication factor. The
// default is a second replica wherever the partition still tolerates the outage of one broker.
func (m MinISR) For(replicationFactor int) int {
	switch {
	case m != DefaultMinISR:
		return min(int(m), replicationFactor)
	case replicationFactor >= 3:
		return 2
	}
	return 1
}
