package gateway

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/task"
)

// timesOut reports whether the harness injects a timeout at p. The transport then ends, so that the
// caller does not retry.
func (t *transport) timesOut(p Point) bool {
	reach := t.gateway.reach
	if t.background != nil {
		reach = t.background.reach
	}
	if reach(p) == nil {
		return false
	}
	t.deadline = t.task.Now()
	return true
}

// commitTransaction sends EndTxn. Timeouts at its three points simulate, in order, a lost request,
// a request still in flight, and a lost response.
func (t *transport) commitTransaction(q *kmsg.EndTxnRequest) (kmsg.Response, error) {
	if t.timesOut(AfterOffsets) {
		return nil, errTimeout
	}
	var first task.Future[kmsg.Response]
	t.task.Loop().Spawn("EndTxn", func(own *task.Task) { first.Resolve(t.in(own).route(q)) })
	t.task.Sleep(time.Microsecond) // lets the spawned task send the request
	if t.timesOut(DuringEndTxn) {
		return nil, errTimeout
	}
	response, err := first.Await(t.task, kafka.Never, "EndTxn")
	if needsResend(response, err) {
		response, err = t.deliver(q)
	}
	committed := err == nil && response.(*kmsg.EndTxnResponse).ErrorCode == 0
	if committed && t.timesOut(AfterEndTxn) {
		return nil, errTimeout
	}
	return response, err
}

// syncGroup sends SyncGroup between the two points of a rebalance.
func (t *transport) syncGroup(q *kmsg.SyncGroupRequest) (kmsg.Response, error) {
	if t.timesOut(AfterJoin) {
		return nil, errTimeout
	}
	response, err := t.deliver(q)
	assigned := err == nil && response.(*kmsg.SyncGroupResponse).ErrorCode == 0
	if assigned && t.timesOut(AfterSync) {
		return nil, errTimeout
	}
	return response, err
}
