package dial

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/replica/shardtest"
)

// Items are compatible if they start with the same letter. Each request takes 1 s, and each item
// may be queued for 1.5 s.
func TestChannelBatchesItems(t *testing.T) {
	s := shardtest.New(t)
	var requests, expired []string
	c := NewChannel(s.Context, nil, Protocol[string, string, string]{ConnectionsMax: 2,
		Key:        func(item *string) string { return *item },
		Compatible: func(first, item *string) bool { return (*first)[0] == (*item)[0] },
		Size:       func(item *string) int { return len(*item) }, SizeMax: 4,
		Request: func(items []string) kmsg.Request {
			requests = append(requests, strings.Join(items, " "))
			return &kmsg.SASLHandshakeRequest{Mechanism: strings.Join(items, " ")}
		},
		Local: func(t *task.Task, q kmsg.Request) kmsg.Response {
			t.Sleep(time.Second)
			items := strings.Fields(q.(*kmsg.SASLHandshakeRequest).Mechanism)
			return &kmsg.SASLHandshakeResponse{SupportedMechanisms: items}
		},
		Results: func(response kmsg.Response) map[string]*string {
			results := map[string]*string{}
			for _, item := range response.(*kmsg.SASLHandshakeResponse).SupportedMechanisms {
				results[item] = &item
			}
			return results
		}})
	loop := s.World.Loop
	for _, item := range strings.Fields("a1 a1 b1 a2 a3 b2 large c1") {
		loop.Spawn("caller", func(caller *task.Task) {
			result := c.Call(caller, s.Node.NodeID, item, caller.Now().Plus(1500*time.Millisecond))
			if result == nil || *result != item {
				expired = append(expired, item)
			}
		})
	}
	for now := loop.Now(); now != kafka.Never; now = loop.NextDeadline() {
		for loop.Turn(now) {
		}
	}
	if want := []string{"a1 a2", "a1 a3", "b1 b2", "large"}; !slices.Equal(requests, want) {
		t.Errorf("sent %q, want %q", requests, want)
	}
	if !slices.Equal(expired, []string{"c1"}) || loop.Tasks() != 0 {
		t.Errorf("%q expired and %d tasks remain, want c1 and none", expired, loop.Tasks())
	}
}
