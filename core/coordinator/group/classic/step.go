package classic

import (
	"time"

	"odradek/core/coordinator"
	"odradek/core/coordinator/group/record"
	"odradek/core/env"
	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Step holds the inputs of one operation on a group and the decision built so far.
type Step struct {
	coordinator.Moment
	// From and Ticket identify the request, if there is one.
	From     coordinator.Client
	Ticket   coordinator.Ticket
	Settings Settings
	Random   env.Random
	Trace    env.Trace
	Log      env.Log
	// Fits reports whether the records fit in one batch. Nil means no limit.
	Fits func(...record.Record) bool
	// Pace is called during long computations. It may be nil.
	Pace coordinator.Pace
	// Decision collects the step's records and responses.
	Decision *coordinator.Decision
}

// after returns the instant ms milliseconds from now.
func (s *Step) after(ms int32) kafka.Instant {
	return s.Now.Plus(time.Duration(ms) * time.Millisecond)
}

// fits reports whether r fits in a batch.
func (s *Step) fits(r record.Record) bool { return s.Fits == nil || s.Fits(r) }

// waiter is a pending request.
type waiter struct {
	ticket  coordinator.Ticket
	version int16
}

// respondJoin responds to a JoinGroup.
func (s *Step) respondJoin(w waiter, response kmsg.JoinGroupResponse) {
	response.Version = w.version
	// From version 7, "no protocol" is encoded as null. For older versions kmsg encodes it as the
	// empty string.
	if w.version >= 7 && response.Protocol != nil && *response.Protocol == "" {
		response.Protocol = nil
	}
	s.Decision.Respond(w.ticket, &response)
}

// failJoin responds to a JoinGroup with an error.
func (s *Step) failJoin(w waiter, memberID string, code kafka.ErrorCode) {
	response := kmsg.NewJoinGroupResponse()
	response.MemberID, response.ErrorCode = memberID, int16(code)
	s.respondJoin(w, response)
}

// respondSync responds to a SyncGroup.
func (s *Step) respondSync(w waiter, response kmsg.SyncGroupResponse) {
	response.Version = w.version
	s.Decision.Respond(w.ticket, &response)
}

// failSync responds to a SyncGroup with an error.
func (s *Step) failSync(w waiter, code kafka.ErrorCode) {
	response := kmsg.NewSyncGroupResponse()
	response.ErrorCode, response.MemberAssignment = int16(code), []byte{}
	s.respondSync(w, response)
}
