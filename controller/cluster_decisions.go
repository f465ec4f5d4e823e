package controller

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/record"
)

// Decisions lists the handlers for requests that only cluster nodes send to the active controller.
// The package-level function Decisions lists the rest. now returns the current time.
func (s *Sessions) Decisions(now func() kafka.Instant) []Decision {
	return withPeerValidation([]Decision{
		newDecision(AlterPartition, func(r *kmsg.AlterPartitionResponse, each func(*int16)) {
			each(&r.ErrorCode)
		}),
		newDecision(func(v View, _ *kafka.Caller, q *kmsg.BrokerRegistrationRequest) (
			[]record.Record, *kmsg.BrokerRegistrationResponse) {
			return s.register(now(), v, q)
		}, func(r *kmsg.BrokerRegistrationResponse, each func(*int16)) { each(&r.ErrorCode) }),
		newDecision(func(v View, _ *kafka.Caller, q *kmsg.BrokerHeartbeatRequest) (
			[]record.Record, *kmsg.BrokerHeartbeatResponse) {
			return v.heartbeatWithDirs(s, now(), q)
		}, func(r *kmsg.BrokerHeartbeatResponse, each func(*int16)) { each(&r.ErrorCode) }),
		newDecision(RegisterController, func(r *kmsg.ControllerRegistrationResponse, each func(*int16)) {
			each(&r.ErrorCode)
		}),
	})
}

// Reject returns a response with a top-level error for a node's request, or nil for other APIs.
func Reject(request kmsg.Request, code kafka.ErrorCode) kmsg.Response {
	response := request.ResponseKind()
	switch r := response.(type) {
	case *kmsg.AlterPartitionResponse:
		r.ErrorCode = int16(code)
	case *kmsg.BrokerRegistrationResponse:
		r.ErrorCode = int16(code)
	case *kmsg.BrokerHeartbeatResponse:
		r.ErrorCode = int16(code)
	case *kmsg.AssignReplicasToDirsResponse:
		r.ErrorCode = int16(code)
	case *kmsg.AllocateProducerIDsResponse:
		r.ErrorCode = int16(code)
	case *kmsg.ControllerRegistrationResponse:
		if r.ErrorCode = int16(code); code == kafka.ErrNotController {
			r.ErrorMessage = kmsg.StringPtr("This is not the correct controller for this cluster.")
		}
	default:
		return nil
	}
	return response
}
