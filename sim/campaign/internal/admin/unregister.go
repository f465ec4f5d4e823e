package admin

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/sim/campaign/internal/coverage"
	"odradek/sim/campaign/internal/rpc"
	"odradek/sim/chance"
)

// forgetBroker has the cluster forget a broker, as an operator does with one that is gone for
// good. This one is there: its process finds out that nobody knows it, ends, and registers anew. So
// in the end everybody has to be known again; see harness.Run.ReplicaBlocker.
func (d *admin) forgetBroker(t *task.Task, op *chance.Stream) {
	request := kmsg.NewPtrUnregisterBrokerRequest()
	request.BrokerID = 1 + int32(op.Below(uint64(d.Run.Shape.Nodes)))
	d.forgot = true // the answer may be lost, and the request arrive some day
	d.Run.Cluster.Node(kafka.BrokerID(request.BrokerID)).HaltCauses.Unregistered = true
	_, response := d.Call(t, request)
	answer, ok := response.(*kmsg.UnregisterBrokerResponse)
	if !ok {
		return
	}
	code := kafka.ErrorCode(answer.ErrorCode)
	d.Run.Sometimes(coverage.BrokerUnregistered, code == kafka.None)
	switch {
	case code == kafka.ErrBrokerIDNotRegistered: // it was forgotten before, and is not back yet
	case code == kafka.ErrInvalidRequest: // it is the active controller
	case rpc.RejectsChange(code) && !d.Run.Tolerates(code):
		d.Fail("unregistering broker %d failed: %v", request.BrokerID, code)
	}
}

// isForgotten reports whether a change may be refused since a broker that it names was forgotten,
// and is not back yet.
func (d *admin) isForgotten(code kafka.ErrorCode) bool {
	return d.forgot && (code == kafka.ErrInvalidReplicaAssignment ||
		code == kafka.ErrBrokerIDNotRegistered || code == kafka.ErrInvalidUpdateVersion)
}
