package model

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// unobservedLogStates returns the states that differ from k by one unobserved event, such as
// retention or a leader epoch change, in a log that the request concerns.
func (k *Kafka) unobservedLogStates(x *Exchange) (all []*Kafka) {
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

// isAboutLog reports whether a request's response may contain offsets of a partition.
func (k *Kafka) isAboutLog(request kmsg.Request, p *Partition) bool {
	switch q := request.(type) {
	case *kmsg.FetchRequest:
		if q.SessionEpoch > 0 {
			return true // an incremental fetch also reads partitions that it does not list
		}
	case *kmsg.ProduceRequest, *kmsg.DeleteRecordsRequest, *kmsg.ListOffsetsRequest,
		*kmsg.OffsetForLeaderEpochRequest:
	default:
		return false
	}
	return slices.Contains(k.partitionsIn(request), p)
}
