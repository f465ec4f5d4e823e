package mirror

import (
	"strconv"
	"testing"
	"time"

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

func TestRaisedRetentionCountsOnceCaughtUpAfterIt(t *testing.T) {
	const day = gateway.TombstoneMillisDefault
	s := &source{}
	setRetention := func(millis int) {
		var settings describedSettings
		settings.All = map[string]string{"cleanup.policy": "compact",
			"delete.retention.ms": strconv.Itoa(millis)}
		s.updateCompaction(map[string]describedSettings{"t": settings})
	}
	twoDaysAgo := time.Now().UnixMilli() - 2*day
	p := &partition{TopicPartition: connect.TopicPartition{Topic: "t"},
		position: position{caughtUpMillis: twoDaysAgo}}
	setRetention(day)
	s.noteRetention(p)
	setRetention(7 * day)
	s.setCaughtUp(p, twoDaysAgo+1)
	if !s.mayMissTombstones(p) {
		t.Error("a goal from before the change has hidden the lag")
	}

	raised := s.tombstoneSince["t"]
	s.setCaughtUp(p, raised-1)
	if s.isAdvanceDue(p, raised) || !s.isAdvanceDue(p, raised+1) {
		t.Error("an advance must be due with the first goal after the change")
	}
	s.setCaughtUp(p, raised+1)
	if *p.lowestRetention != 7*day {
		t.Errorf("the retention is %d ms after that goal", *p.lowestRetention)
	}
}
