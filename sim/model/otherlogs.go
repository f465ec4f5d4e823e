package model

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// otherLogs are the states that differ from this one by one thing that no answer has shown, in a
// log that a request is about.
func (k *Kafka) otherLogs(x *Exchange) (all []*Kafka) {
	for i, t := range k.Topics {
		for j, p := range t.Partitions {
			if !k.isAboutLog(x.Request, p) {
				continue
			}
			for _, l := range slices.Concat(k.withEndRetained(t, &p.Log, x.WallUntil),
				p.Log.withOtherTerms(x.Seen, t, int32(j))) {
				next := copyOf(k)
				next.Topics[i].Partitions[j].Log = *l
				all = append(all, next)
			}
		}
	}
	return all
}

// isAboutLog reports whether the answer to a request may tell offsets of a partition.
func (k *Kafka) isAboutLog(request kmsg.Request, p *Partition) bool {
	switch q := request.(type) {
	case *kmsg.FetchRequest:
		if q.SessionEpoch > 0 {
			return true // the session knows more partitions
		}
	case *kmsg.ProduceRequest, *kmsg.DeleteRecordsRequest, *kmsg.ListOffsetsRequest,
		*kmsg.OffsetForLeaderEpochRequest:
	default:
		return false
	}
	return slices.Contains(k.partitionsIn(request), p)
}
