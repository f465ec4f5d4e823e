package timeliness

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/jepsen/check"
	"odradek/sim/campaign/internal/clients"
	"odradek/sim/campaign/internal/rpc"
	"odradek/sim/client"
)

// fetchesUntilIdle is enough empty fetches to make the partition of a session idle.
const fetchesUntilIdle = 6

// checkIdleSessions writes to a partition that is idle in a fetch session, which must then return
// the record: to a long poll at any replica, or to a fetch that is pipelined after the Produce.
func (k *checker) checkIdleSessions(t *task.Task) {
	for range 4 {
		began, reader := t.Now(), k.NewClient()
		n := k.replicas[k.draw.Below(uint64(len(k.replicas)))]
		end := k.write(t, k.record(nil, nil)) + 1
		t.Sleep(longPollSlack)
		conn := reader.Broker(t, n.ID)
		if next := k.openIdleSession(t, conn, end); next != nil {
			pipelined := n == k.leaderNode() && k.draw.OneIn(2)
			if k.missesRecord(t, conn, next, pipelined) && k.Run.SteadyFor(t.Now().Since(began)) {
				k.violates("T-ResponseDue", "an idle fetch session at %s does not return offset %d in "+
					"time (pipelined: %v)", n.Name(), end, pipelined)
			}
			next.SessionEpoch, next.MaxWaitMillis = -1, 0
			conn.Call(t, next) // frees the cache slot
		}
		reader.Close()
	}
}

// openIdleSession returns the next request of a new session, or nil if the broker has no slot.
func (k *checker) openIdleSession(t *task.Task, conn *client.Conn,
	end kafka.Offset) *kmsg.FetchRequest {
	next := k.fetchRequest(end)
	for next.SessionEpoch = 0; next.SessionEpoch < fetchesUntilIdle; next.SessionEpoch++ {
		_, response := rpc.Call(t, conn, next)
		reply, ok := response.(*kmsg.FetchResponse)
		if !ok || reply.SessionID == 0 {
			return nil
		}
		next.SessionID, next.Topics = reply.SessionID, nil
	}
	return next
}

// missesRecord sends a fetch and a record, and reports whether the response is late or empty.
func (k *checker) missesRecord(t *task.Task, conn *client.Conn, fetch *kmsg.FetchRequest,
	pipelined bool) bool {
	var call *client.Call
	if pipelined {
		produce := rpc.NewProduce(check.AcksAll)
		produce.Add(k.Topic, 0, k.record(nil, nil))
		produce.SetVersion(rpc.ProduceWithID)
		written := conn.Send(&produce.ProduceRequest, true)
		call = conn.Send(fetch, true)
		conn.Answer(t, written, 0)
	} else {
		fetch.MinBytes, fetch.MaxWaitMillis = 1, 2000
		call = conn.Send(fetch, true)
		k.write(t, k.record(nil, nil))
	}
	due := t.Now()
	reply, ok := conn.Answer(t, call, 0).(*kmsg.FetchResponse)
	if !ok {
		return false // the connection has closed
	}
	part := clients.FetchResult(reply, &clients.Cursor{Topic: k.Topic})
	return part == nil || len(part.RecordBatches) == 0 || t.Now().Since(due) > longPollSlack
}
