package partitions

import (
	"fmt"

	"odradek/core/kafka"
	"odradek/core/metadata/image"
)

// reportOpenTransactions warns about open transactions in newly opened partitions if
// __transaction_state does not exist, because no coordinator will time them out.
func (tbl *Table) reportOpenTransactions(next *image.Image, topic string,
	opened []kafka.TopicPartition) {
	if next.Topic(kafka.TransactionStateTopic) != nil {
		return
	}
	var first *Hosted
	partitions := 0
	for _, id := range opened {
		hosted := tbl.byID[id]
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
	tbl.Notify(fmt.Errorf(
		"topic %s has open transactions in %d partitions, the first at offset %d of "+
			"partition %d; they block consumers with isolation.level=read_committed until you run "+
			"`odradek transactions abort`", topic, partitions,
		first.LastStableOffset(), first.Partition.Partition))
}
