package clients

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/chance"
	"odradek/sim/client"
	"odradek/sim/model"
	"odradek/sim/model/generate"
)

// One out of membersEvery steps sends concurrent requests from several group members.
const membersEvery = 4

// stepMembers sends concurrent member requests on separate connections and waits for all
// responses.
func (c *modelClient) stepMembers(t *task.Task, op *chance.Stream) {
	requests := generate.Members(op, c.checker.Some())
	conns := make([]*client.Conn, len(requests))
	for i := range requests {
		if i == len(c.members) {
			c.members = append(c.members, c.NewClient())
		}
		conns[i] = c.members[i].Any(t)
	}
	c.reportJumps()
	c.reportRestart(t.Now())
	calls, requested := make([]*client.Call, len(requests)), make([]*model.Exchange, len(requests))
	for i, conn := range conns {
		if conn == nil {
			continue
		}
		requested[i] = c.exchange(t, requests[i])
		c.checker.Sent(requested[i])
		calls[i] = conn.Send(requests[i], true)
	}
	for i, x := range requested {
		if x == nil {
			continue
		}
		c.recordResponse(t, x, conns[i].Await(t, calls[i], harness.RebalanceWait))
		c.checkResponse(x, conns[i])
	}
}

// findCoordinator looks up the group coordinator, which the first lookup creates, and the
// transaction coordinator if needed.
func (c *modelClient) findCoordinator(t *task.Task, conn *client.Conn) {
	q := kmsg.NewPtrFindCoordinatorRequest()
	q.CoordinatorKey = c.Name
	c.coordinated = isFound(conn.Call(t, q))
	if c.coordinated && c.transacts {
		q = kmsg.NewPtrFindCoordinatorRequest()
		q.Version, q.CoordinatorKey, q.CoordinatorType = 1, c.Name, 1
		c.coordinated = isFound(conn.Call(t, q))
	}
}

// isFound reports whether a FindCoordinator response names a coordinator.
func isFound(_ *client.Call, response kmsg.Response) bool {
	found, ok := response.(*kmsg.FindCoordinatorResponse)
	return ok && found.ErrorCode == int16(kafka.None)
}
