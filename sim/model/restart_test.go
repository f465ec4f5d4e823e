package model

import (
	"testing"

	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// A coordinator persists an empty group when its last member expires. If the broker restarts before
// any request observes the expiry, only the generation of the next JoinGroup reveals whether the
// member expired before the restart.
func TestMemberMayExpireBeforeRestart(t *testing.T) {
	const session = 10_000
	for _, c := range []struct {
		name       string
		millis     int32
		generation int32
		legal      bool
	}{
		{"the member came back", 2 * session, 2, true},
		{"the member was lost first", 2 * session, 3, true},
		{"the group was lost", 2 * session, 1, false},
		{"too soon to expire", 0, 3, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			j := NewChecker("own-", Broker{ID: 1})
			began := groupScenario()[:3] // join, sync, commit
			j.states[0].Topics = []*Topic{{Name: "own-topic", Partitions: []*Partition{{}}}}
			now := kafka.Instant(0)
			for _, x := range began {
				x.Called, x.Returned = now, after(now, 3_000)
				now = x.Returned
				if err := j.OnResponse(x); err != nil {
					t.Fatal(err)
				}
			}
			now = after(now, c.millis)
			if err := j.Restarted(now, 1); err != nil {
				t.Fatal(err)
			}
			again := joinsAgain(c.generation)
			again.Called, again.Returned = now, after(now, 3_000)
			if err := j.OnResponse(again); (err == nil) != c.legal {
				t.Errorf("generation %d: %v", c.generation, err)
			}
		})
	}
}

// joinsAgain returns the exchange of a new member that is alone in the given generation.
func joinsAgain(generation int32) *Exchange {
	const id = "c-1b1d5bf6-52fd-4d86-bd4a-3fe8b4ad4a59"
	join := *groupScenario()[0].Request.(*kmsg.JoinGroupRequest)
	joined := *groupScenario()[0].Seen.(*kmsg.JoinGroupResponse)
	joined.Generation, joined.LeaderID, joined.MemberID = generation, id, id
	joined.Members = []kmsg.JoinGroupResponseMember{{MemberID: id, ProtocolMetadata: []byte("m")}}
	return newExchange(&join, &joined)
}
