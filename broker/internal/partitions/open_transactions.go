package partitions

import (
	"fmt"

	"odradek/core/kafka"
	"odradek/core/metadata/image"
)

// reportOpenTransactions has a person told of a topic's transactions that are open in partitions
// which were just opened, if there has never been a coordinator here that would end them when their
// time is over.
func (s *Table) reportOpenTransactions(next *image.Image, topic string,
	opened []kafka.TopicPartition) {
	if next.Topic(kafka.TransactionStateTopic) != nil {
		return
	}
	var first *Hosted
	partitions := 0
	for _, id := range opened {
		hosted := s.byID[id]
		if hosted == nil || hosted.Log.Failed() != nil || hosted.Log.OpenTransactions() == 0 {
			continue
		}
		if partitions++; first == nil {
			first = hosted
		}
	}
	if partitions == 0 {
		return
	}
	s.Notify(fmt.Errorf("topic %s has open transactions in %d partitions, the first from offset %d of "+
		"partition %d on: consumers with isolation.level=read_committed wait there until somebody "+
		"ends them, as `odradek transactions abort` does", topic, partitions,
		first.LastStableOffset(), first.Partition.Partition))
}
