package timeliness

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/sim/campaign/internal/clients"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/rpc"
)

// longPollSlack is how late an idle broker may complete a fetch that waits.
const longPollSlack = 50 * time.Millisecond

// checkLongPoll sends fetches that wait at the end of the log, to the leader or to a follower. Each
// must complete when it has its minimum bytes or when its wait is over, and not before.
func (k *checker) checkLongPoll(t *task.Task) {
	reader := k.NewClient()
	defer reader.Close()
	b := k.record(nil, make([]byte, 100))
	end := k.write(t, b) + 1
	for range 3 {
		n := k.replicas[k.draw.Below(uint64(len(k.replicas)))]
		k.within(t, "T-ResponseDue", longPollSlack, "every replica knows the high watermark",
			k.onAllReplicas(func(n *harness.Node) bool {
				return n.Replica(k.Topic.Name, 0).HighWatermark() >= end
			}))
		conn := reader.Broker(t, n.ID)
		if conn == nil {
			continue
		}
		wanted := 1 + int(k.draw.Below(3))
		written := wanted - int(k.draw.Below(2))
		wait := k.draw.Between(400*time.Millisecond, time.Second).Truncate(time.Millisecond)
		request := k.fetchRequest(end)
		request.MinBytes, request.MaxWaitMillis = int32(wanted*len(b)), int32(wait.Milliseconds())
		sent, call := t.Now(), conn.Send(request, true)
		due, early := sent.Plus(wait), false
		for range written {
			t.Sleep(longPollSlack + timelyPoll)
			early = call.Done() && t.Now() < due
			end = k.write(t, b) + 1
		}
		if written == wanted {
			due = t.Now()
		}
		due = max(due, t.Now())
		conn.Answer(t, call, 0)
		late := t.Now().Since(due)
		if (early || late < 0 || late > longPollSlack) && k.Run.SteadyFor(t.Now().Since(sent)) {
			k.violates("T-ResponseDue", "a fetch at %s waits %v for %d batches; with %d written it "+
				"completes %v after it is due (before the last write: %v)", n.Name(), wait, wanted,
				written, late, early)
		}
	}
}

func (k *checker) fetchRequest(from kafka.Offset) *kmsg.FetchRequest {
	const fetchFromFollower = 11 // KIP-392
	request := kmsg.NewPtrFetchRequest()
	request.SetVersion(rpc.DrawVersion(&k.draw, fetchFromFollower, clients.FetchVersionMax))
	request.MaxBytes, request.SessionEpoch = 1<<20, -1
	request.IsolationLevel = int8(k.draw.Below(2))
	clients.AddFetch(request, &clients.Cursor{Topic: k.Topic, Offset: from}, 1<<20)
	return request
}
