package campaign

import (
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/sim/chance"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// forgetBroker has the cluster forget a broker, as an operator does with one that is gone for
// good. This one is there: its process finds out that nobody knows it, ends, and registers anew. So
// in the end everybody has to be known again; see Run.restless.
func (d *admin) forgetBroker(t *task.Task, op *chance.Stream) {
	request := kmsg.NewPtrUnregisterBrokerRequest()
	request.BrokerID = 1 + int32(op.Below(uint64(d.run.shape.nodes)))
	d.run.forgot = true // the answer may be lost, and the request arrive some day
	d.run.cluster.Node(kafka.BrokerID(request.BrokerID)).causes.unregistered = true
	_, response := d.call(t, request)
	answer, ok := response.(*kmsg.UnregisterBrokerResponse)
	if !ok {
		return
	}
	code := kafka.ErrorCode(answer.ErrorCode)
	d.run.scan.world.Trace.Sometimes(brokerForgotten, code == kafka.None)
	switch {
	case code == kafka.ErrBrokerIDNotRegistered: // it was forgotten before, and is not back yet
	case code == kafka.ErrInvalidRequest: // it is the active controller
	case refusesChange(code) && !d.run.mayPass(code):
		d.complain("broker %d cannot be forgotten: %v", request.BrokerID, code)
	}
}

// isForgotten reports whether a change may be refused since a broker that it names was forgotten,
// and is not back yet.
func (r *Run) isForgotten(code kafka.ErrorCode) bool {
	return r.forgot && (code == kafka.ErrInvalidReplicaAssignment ||
		code == kafka.ErrBrokerIDNotRegistered || code == kafka.ErrInvalidUpdateVersion)
}

// unregistered names a broker that the cluster does not know.
func (r *Run) unregistered() *node {
	newest := r.newestImage()
	for _, n := range r.cluster.nodes {
		if newest.Broker(n.ID) == nil {
			return n
		}
	}
	return nil
}
