package clients

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/shape"
	"odradek/sim/chance"
)

// unregisterBroker unregisters a running broker. The broker must detect this, exit, and register
// again after its restart. harness.Run.ReplicaBlocker checks that it does.
func (a *admin) unregisterBroker(t *task.Task, op *chance.Stream) {
	request := kmsg.NewPtrUnregisterBrokerRequest()
	request.BrokerID = 1 + int32(op.Below(uint64(a.Run.Shape.Nodes)))
	if a.Cue != nil && a.Cue.Node.ID < shape.FirstControllerID {
		request.BrokerID = int32(a.Cue.Node.ID)
	}
	a.unregistered = true // set first: the request may succeed without a response
	a.Run.Cluster.Node(kafka.BrokerID(request.BrokerID)).HaltCauses.Unregistered = true
	reply, ok := harness.Request(t, a.Client.Any(t), request)
	if !ok {
		return
	}
	code := kafka.ErrorCode(reply.ErrorCode)
	a.Run.Sometimes(harness.BrokerUnregistered, code == kafka.None)
	switch {
	case code == kafka.ErrBrokerIDNotRegistered: // already unregistered
	case code == kafka.ErrInvalidRequest: // the broker is the active controller
	case harness.RejectsChange(code) && !a.Run.Tolerates(code):
		a.Fail("unregistering broker %d failed: %v", request.BrokerID, code)
	}
}

// mayBeUnregistered reports whether a change may be rejected because it names a broker that is
// still unregistered.
func (a *admin) mayBeUnregistered(code kafka.ErrorCode) bool {
	return a.unregistered && (code == kafka.ErrInvalidReplicaAssignment ||
		code == kafka.ErrBrokerIDNotRegistered || code == kafka.ErrInvalidUpdateVersion)
}
