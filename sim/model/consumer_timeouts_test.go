package model

import (
	"testing"

	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// A member without subscriptions bumps no epoch when it joins, so it reveals the assignment epoch
// that the last members left behind.
func TestLastConsumersMayExpireTogether(t *testing.T) {
	const epoch = 5
	late := after(0, 60_000)
	for bumps, legal := range []bool{false, true, true, false} {
		j := NewChecker("own-", Broker{ID: 1})
		c := &Consumers{Epoch: epoch, AssignmentEpoch: epoch}
		c.add(&Consumer{ID: "a", Epoch: epoch})
		c.add(&Consumer{ID: "b", Epoch: epoch})
		j.states[0].groupOrNew(&Exchange{}, "own-group").Consumers = c
		for _, id := range []string{"a", "b"} {
			if err := j.OnResponse(findsItselfExpired(id, late)); err != nil {
				t.Fatal(err)
			}
		}
		err := j.OnResponse(joinsWithoutTopics(epoch+int32(bumps), late))
		if (err == nil) != legal {
			t.Errorf("%d epoch bumps: %v", bumps, err)
		}
	}
}

func findsItselfExpired(id string, at kafka.Instant) *Exchange {
	q := kmsg.NewPtrConsumerGroupHeartbeatRequest()
	q.Group, q.MemberID, q.MemberEpoch = "own-group", id, leaveEpoch
	unknown := errorf(kafka.ErrUnknownMemberID, "Member %s is not a member of group own-group.", id)
	x := newExchange(q, heartbeatError(unknown))
	x.Called, x.Returned = at, at
	return x
}

func joinsWithoutTopics(epoch int32, at kafka.Instant) *Exchange {
	q := kmsg.NewPtrConsumerGroupHeartbeatRequest()
	q.Group, q.MemberID, q.RebalanceTimeoutMillis = "own-group", "c", 1000
	q.SubscribedTopicNames = []string{}
	q.Topics = []kmsg.ConsumerGroupHeartbeatRequestTopic{}
	joined := kmsg.NewPtrConsumerGroupHeartbeatResponse()
	joined.MemberID, joined.MemberEpoch = &q.MemberID, epoch
	joined.HeartbeatIntervalMillis = 5000
	joined.Assignment = &kmsg.ConsumerGroupHeartbeatResponseAssignment{}
	x := newExchange(q, joined)
	x.Called, x.Returned = at, at
	return x
}
