package mirror

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/gateway"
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

func TestRaisedRetentionAppliesOnceCaughtUp(t *testing.T) {
	const day = gateway.TombstoneMillisDefault
	s := &source{tombstoneMillis: map[string]int64{"t": day}}
	p := &partition{TopicPartition: connect.TopicPartition{Topic: "t"},
		position: position{caughtUpMillis: 1}}
	s.noteRetention(p)
	if s.isAdvanceDue(p, 2) {
		t.Error("an advance is due after 1 ms")
	}
	s.tombstoneMillis["t"] = 7 * day
	if !s.isAdvanceDue(p, 2) {
		t.Error("an advance is not due after the retention was raised")
	}
}
