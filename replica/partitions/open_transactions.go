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
		"topic %s has open transactions in %d partitions, which block consumers with "+
			"isolation.level=read_committed; abort the first with `odradek transactions abort %[1]s "+
			"--partition %[3]d --start-offset %[4]d`, and see `odradek transactions hanging --help` for "+
			"any others", topic, partitions, first.Partition.Partition,
		first.Log.LastStableOffset(first.Log.LogEndOffset())))
}
