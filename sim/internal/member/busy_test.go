package member_test

import (
	"testing"
	"time"

	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/jepsen/check"
	"odradek/jepsen/check/groups"
	"odradek/sim/chance"
	"odradek/sim/internal/member"
)

// A member that is busy from its first response onwards never claims its assignment. When a second
// member joins, the coordinator revokes part of that assignment. The busy member does not
// acknowledge the revocation and is fenced after the rebalance timeout, as in Kafka. The checker
// must accept this, so the history must record that a revocation was pending (Request.Owes).
func TestBusyMemberOwesUnclaimedPartitions(t *testing.T) {
	s := newFixture(1, member.Consumer, 2, 0)
	busy, second := s.clients[0], s.clients[1]
	for _, c := range s.clients {
		c.program = func(t *task.Task) {
			if c == second {
				t.Sleep(300 * time.Millisecond)
			}
			c.begin()
			if c == busy {
				c.member.Dawdle(1 << 30)
			}
			for step := uint64(1); ; step++ {
				op := chance.New(uint64(c.process)<<32|step, "step")
				c.member.Poll(t, &op)
				t.Sleep(5 * time.Millisecond)
			}
		}
	}
	s.world.RunFor(1500 * time.Millisecond)
	if report := s.world.Close(); report.Failure != nil {
		t.Fatal(report)
	}

	before, after := 0, 0
	fenced := false
	for _, a := range s.record.Requests {
		switch {
		case a.Process != busy.process || fenced:
		case a.Code == kafka.ErrUnknownMemberID:
			fenced = true
		case a.Owes:
			after++
		case after > 0:
			t.Errorf("operation %d: the member owes nothing any more, having said nothing", a.ID)
		default:
			before++
		}
	}
	if !fenced || before == 0 || after == 0 {
		t.Errorf("thrown out: %v, after %d answers that took nothing away and %d since one did",
			fenced, before, after)
	}
	if verdict := groups.Run(&s.record.History); verdict.Result != check.Pass {
		t.Error(verdict)
	}
}
