package task

import (
	"errors"
	"testing"
	"time"

	"odradek/client/gateway"
)

// clock is a gateway of which only Now works.
type clock struct {
	gateway.Gateway
	now time.Time
}

func (c *clock) Now() time.Time { return c.now }

func TestPartsAreNotRetriedDuringASnapshot(t *testing.T) {
	c := &clock{now: time.Unix(0, 0)}
	r := &runner{gateway: c}
	r.suspended = suspensions{runner: r,
		parts: map[string]*suspension{"a": {name: "a", cause: errors.New("bad")}}}
	s := &sourceSession{sourceRunner: &sourceRunner{runner: r, trials: map[string]*suspension{}}}
	for _, offset := range []string{"snapshot", "snapshot", "snapshot", "stream"} {
		c.now = c.now.Add(partBackoffMax)
		s.trackProgress(&sourceBatch{polled: 1,
			offsets: []sourceRecord{{Record: gateway.Record{Value: []byte(offset)}}}})
		if got := s.beginTrials(); got != (offset == "stream") {
			t.Errorf("after a batch with the offset %q, beginTrials returns %t", offset, got)
		}
	}
}
