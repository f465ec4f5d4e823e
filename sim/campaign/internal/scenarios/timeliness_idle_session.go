package scenarios

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/jepsen/check"
	"odradek/sim/campaign/internal/clients"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/client"
)

// fetchesUntilIdle is the number of empty fetches after which a session's partition is idle.
const fetchesUntilIdle = 6

// checkIdleSessions writes to a partition that is idle in a fetch session. The session must then
// return the record, either to a long poll at any replica or to a Fetch that is pipelined after the
// Produce.
func (c *checker) checkIdleSessions(t *task.Task) {
	for range 4 {
		began, reader := t.Now(), c.NewClient()
		n := c.replicas[c.draw.Below(uint64(len(c.replicas)))]
		end := c.write(t, c.record(nil, nil)) + 1
		t.Sleep(longPollSlack)
		conn := reader.Broker(t, n.ID)
		if next := c.openIdleSession(t, conn, end); next != nil {
			pipelined := n == c.leaderNode() && c.draw.OneIn(2)
			if c.missesRecord(t, conn, next, pipelined) && c.Run.SteadyFor(t.Now().Since(began)) {
				c.violates("T-ResponseDue", "an idle fetch session at %s does not return offset %d in "+
					"time (pipelined: %v)", n.Name(), end, pipelined)
			}
			next.SessionEpoch, next.MaxWaitMillis = -1, 0
			conn.Call(t, next) // close the session to free its slot in the fetch session cache
		}
		reader.Close()
	}
}

// openIdleSession opens a fetch session and fetches at the log end until the partition is idle. It
// returns the session's next request, or nil if the broker created no session or did not respond.
func (c *checker) openIdleSession(t *task.Task, conn *client.Conn,
	end kafka.Offset) *kmsg.FetchRequest {
	next := c.fetchRequest(end)
	for next.SessionEpoch = 0; next.SessionEpoch < fetchesUntilIdle; next.SessionEpoch++ {
		reply, ok := harness.Request(t, conn, next)
		if !ok || reply.SessionID == 0 {
			return nil
		}
		next.SessionID, next.Topics = reply.SessionID, nil
	}
	return next
}

// missesRecord sends the fetch and produces a record. It reports whether the Fetch response is late
// or has no records.
func (c *checker) missesRecord(t *task.Task, conn *client.Conn, fetch *kmsg.FetchRequest,
	pipelined bool) bool {
	var call *client.Call
	if pipelined {
		produce := harness.ProduceOne(check.AcksAll, c.Topic, 0, c.record(nil, nil))
		written := conn.Send(produce, true)
		call = conn.Send(fetch, true)
		conn.Await(t, written, 0)
	} else {
		fetch.MinBytes, fetch.MaxWaitMillis = 1, 2000
		call = conn.Send(fetch, true)
		c.write(t, c.record(nil, nil))
	}
	due := t.Now()
	reply, ok := conn.Await(t, call, 0).(*kmsg.FetchResponse)
	if !ok {
		return false // the connection has closed
	}
	part := clients.FetchResult(reply, &clients.Cursor{Topic: c.Topic})
	return part == nil || len(part.RecordBatches) == 0 || t.Now().Since(due) > longPollSlack
}
