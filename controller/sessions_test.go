package controller

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/protocol/dirstate"
)

func TestRenewHandlesOnlyUnchangedHeartbeats(t *testing.T) {
	type request = kmsg.BrokerHeartbeatRequest
	view := newThreeBrokers(t).view
	active, fenced := view.Image, view.with(view.Fence(1)).Image
	same := func(*request) {}
	fullDisk := func(q *request) {
		dirstate.Report{{Name: dirstate.AllDirs, State: dirstate.Full}}.Write(&q.UnknownTags)
	}
	for name, test := range map[string]struct {
		committed, proposed *image.Image
		edit                func(*request)
		renewed             bool
	}{
		"no change":             {active, active, same, true},
		"uncommitted fencing":   {active, fenced, same, false},
		"uncommitted unfencing": {fenced, active, same, false},
		"unregistered":          {active, image.Empty(), same, false},
		"full disk":             {active, active, fullDisk, false},
		"stale epoch":           {active, active, func(q *request) { q.BrokerEpoch = 0 }, false},
		"shutdown":              {active, active, func(q *request) { q.WantShutdown = true }, false},
		"wants fencing":         {active, active, func(q *request) { q.WantFence = true }, false},
	} {
		s, later := NewSessions(0, time.Second, active), kafka.Instant(time.Minute)
		q := &request{BrokerID: 1, BrokerEpoch: 1, CurrentMetadataOffset: 9}
		_, want := view.Heartbeat(s, 0, q)
		test.edit(q)
		got := s.Renew(later, test.committed, test.proposed, q)
		if (got != nil) != test.renewed || s.Live(later, 1) != test.renewed ||
			got != nil && !cmp.Equal(got.AppendTo(nil), want.AppendTo(nil)) {
			t.Errorf("%s: the response is %+v, and live is %v", name, got, s.Live(later, 1))
		}
	}
}
