package classic

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/coordinator"
	"odradek/core/coordinator/group/internal/timer"
	"odradek/core/coordinator/group/record"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/dev/testkit/suite"
)

// counting is an env.Random that returns consecutive numbers.
type counting struct{ n uint64 }

func (c *counting) Uint64() uint64         { c.n++; return c.n }
func (c *counting) Fork(string) env.Random { return c }

// Once the limit of pending member IDs is reached, no more are issued until some expire.
func TestPendingMemberLimit(t *testing.T) {
	suite.LongOnly(t)
	timers := timer.NewQueue()
	g := New("g", timers, 0)
	random := &counting{}
	join := func(now kafka.Instant) kafka.ErrorCode {
		q := kmsg.NewPtrJoinGroupRequest()
		q.Version, q.Group, q.ProtocolType, q.SessionTimeoutMillis = 9, "g", "consumer", 6000
		q.Protocols = []kmsg.JoinGroupRequestProtocol{{Name: "range"}}
		s := &Step{Moment: coordinator.Moment{Now: now}, Settings: DefaultSettings(), Random: random,
			Decision: &coordinator.Decision{}}
		for due := timers.Take(now); due != nil; due = timers.Take(now) {
			g.Expired(s, due)
		}
		g.Join(s, q)
		return kafka.ErrorCode(s.Decision.Responses[0].Response.(*kmsg.JoinGroupResponse).ErrorCode)
	}
	for range pendingMembersMax {
		if code := join(0); code != kafka.ErrMemberIDRequired {
			t.Fatalf("%d ids were given out: %v", g.pending.Len(), code)
		}
	}
	if code := join(1); code != kafka.ErrGroupMaxSizeReached {
		t.Errorf("one more: %v", code)
	}
	if code := join(kafka.Instant(6e9)); code != kafka.ErrMemberIDRequired || g.pending.Len() != 1 {
		t.Errorf("after a session %d ids are given out: %v", g.pending.Len(), code)
	}
	g.Verify("g")
}

// TestOldRecord loads a record from a broker before 0.10.1, which has no rebalance timeout.
func TestOldRecord(t *testing.T) {
	protocol := "range"
	g := New("g", timer.NewQueue(), kafka.NoTimestamp)
	g.Apply(&record.GroupMetadataValue{ProtocolType: "consumer", Protocol: &protocol,
		Members: []record.GroupMember{{MemberID: "m", SessionTimeout: 7000, RebalanceTimeout: -1}}})
	g.Begin(&Step{Settings: DefaultSettings(), Decision: &coordinator.Decision{}})
	g.Verify("g")
	if got := g.rebalanceTimeoutMs(); got != 7000 {
		t.Errorf("the rebalance time-out is %d", got)
	}
}
