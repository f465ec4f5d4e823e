package topics

import (
	"fmt"

	"odradek/client/gateway"
)

// CreateOutput returns the partition count of an output topic that the topology does not declare.
// If the topic is missing, it creates it like a declared one: with the highest partition count
// among the source topics in set.
func (s Setup) CreateOutput(name string, set *Set) (partitions int32, err error) {
	for check := range visibilityChecksMax {
		found, err := s.Gateway.DescribeTopics([]string{name})
		if err != nil {
			return 0, err
		} else if found[0].Partitions > 0 {
			return found[0].Partitions, nil
		}
		if check == 0 {
			err = s.create([]gateway.TopicSpec{{Name: name, Partitions: s.outputPartitions(set)}})
		} else {
			err = s.Gateway.Sleep(visibilityInterval)
		}
		if err != nil {
			return 0, err
		}
	}
	return 0, fmt.Errorf("topic %q has not reached all brokers yet", name)
}

func (s Setup) outputPartitions(set *Set) int32 {
	highest := int32(1)
	for _, topic := range s.Graph.Topics {
		for _, name := range set.Partitions.Names(topic) {
			if s.Graph.Reader(name) != nil && !s.written(name) {
				highest = max(highest, set.Partitions[name])
			}
		}
	}
	return highest
}
