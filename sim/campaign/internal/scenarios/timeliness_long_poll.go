package scenarios

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/sim/campaign/internal/clients"
	"odradek/sim/campaign/internal/harness"
)

// longPollSlack is how late an idle broker may complete a long poll.
const longPollSlack = 50 * time.Millisecond

// checkLongPoll sends fetches that wait at the end of the log, to the leader or to a follower. Each
// must complete when it has its minimum bytes or when its wait is over, and not before.
func (c *checker) checkLongPoll(t *task.Task) {
	reader := c.NewClient()
	defer reader.Close()
	b := c.record(nil, make([]byte, 100))
	began := t.Now()
	end := c.write(t, b) + 1
	// The first write to a topic may wait for a follower's retry. The other followers meanwhile fetch
	// at growing intervals, so they learn the high watermark as much later.
	slack := longPollSlack + t.Now().Since(began)
	for range 3 {
		n := c.replicas[c.draw.Below(uint64(len(c.replicas)))]
		c.within(t, "T-ResponseDue", slack, "every replica knows the high watermark",
			c.onAllReplicas(func(n *harness.Node) bool {
				return n.Replica(c.Topic.Name, 0).HighWatermark() >= end
			}))
		slack = longPollSlack
		conn := reader.Broker(t, n.ID)
		if conn == nil {
			continue
		}
		wanted := 1 + int(c.draw.Below(3))
		written := wanted - int(c.draw.Below(2))
		wait := c.draw.Between(400*time.Millisecond, time.Second).Truncate(time.Millisecond)
		request := c.fetchRequest(end)
		request.MinBytes, request.MaxWaitMillis = int32(wanted*len(b)), int32(wait.Milliseconds())
		sent, call := t.Now(), conn.Send(request, true)
		due, early := sent.Plus(wait), false
		for range written {
			t.Sleep(longPollSlack + timelyPoll)
			early = call.Done() && t.Now() < due
			end = c.write(t, b) + 1
		}
		if written == wanted {
			due = t.Now()
		}
		due = max(due, t.Now())
		conn.Await(t, call, 0)
		late := t.Now().Since(due)
		if (early || late < 0 || late > longPollSlack) && c.Run.SteadyFor(t.Now().Since(sent)) {
			c.violates("T-ResponseDue", "a fetch at %s waits %v for %d batches; with %d written it "+
				"completes %v after it is due (before the last write: %v)", n.Name(), wait, wanted,
				written, late, early)
		}
	}
}

func (c *checker) fetchRequest(from kafka.Offset) *kmsg.FetchRequest {
	const fetchFromFollower = 11 // the first Fetch version that followers serve (KIP-392)
	request := clients.NewFetch(&clients.Cursor{Topic: c.Topic, Offset: from})
	request.SetVersion(harness.DrawVersion(&c.draw, fetchFromFollower, clients.FetchVersionMax))
	request.IsolationLevel = int8(c.draw.Below(2))
	return request
}
