package mirror

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/connect"
	"odradek/core/protocol/ancestry"
)

func TestRecoveryGapIsNoSignOfCompaction(t *testing.T) {
	s := &source{undescribed: map[string]bool{"t": true}}
	p := &partition{TopicPartition: connect.TopicPartition{Topic: "t"},
		position: position{next: 3, caughtUpMillis: 1}}
	for last, wantRequest := range map[int64]bool{101: false, 102: true} {
		records := []*kgo.Record{{Offset: 100}, {Offset: last}}
		log := &partitionLog{Topic: "t", cluster: &cluster{}, window: records, to: last + 1,
			ancestry: ancestry.Topic{Losses: []ancestry.Loss{{Start: 3, End: 100, Tail: true}}}}
		// The cluster has no topics, so a request for the expired tombstones fails.
		err := s.checkGaps(t.Context(), &run{partition: p, records: records, gaps: log})
		if (err != nil) != wantRequest {
			t.Errorf("offsets 100 and %d: got %v", last, err)
		}
	}
}
