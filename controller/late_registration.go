package controller

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/record"
)

// A broker process can crash after sending its registration, and the request can arrive after the
// restarted process has registered. The late request has the same log directories, so it would
// replace the new registration and halt the running broker. The controller therefore rejects
// incarnation IDs that were already replaced. Only the active controller remembers them, so a
// request that is delayed across a failover still halts the broker, which must be restarted.

// replacedMax is how many replaced incarnations of a broker the controller remembers.
const replacedMax = 16

// replacedIncarnations are a broker's previous incarnation IDs, and when the last was replaced.
type replacedIncarnations struct {
	ids []record.UUID
	at  kafka.Instant
}

// register calls RegisterRequest after applying the rules that depend on sessions.
func (s *Sessions) register(now kafka.Instant, v View, q *kmsg.BrokerRegistrationRequest) (
	[]record.Record, *kmsg.BrokerRegistrationResponse) {
	id := kafka.BrokerID(q.BrokerID)
	before, replaced := v.Image.Broker(id), s.replaced[id]
	// Reject a replaced incarnation only while the broker has a live session, or for one session
	// timeout after the replacement. The rejection cannot be permanent: a broker restored from an old
	// copy of its disk may reuse an incarnation ID, and must be able to register eventually.
	if before != nil && before.IncarnationID != q.IncarnationID &&
		slices.Contains(replaced.ids, q.IncarnationID) &&
		(s.Live(now, id) || now.Since(replaced.at) < s.timeout) {
		return nil, Reject(q, kafka.ErrDuplicateBrokerRegistration).(*kmsg.BrokerRegistrationResponse)
	}
	if s.defersRegistration(now, v.Image, q) {
		return nil, Reject(q, kafka.ErrNotController).(*kmsg.BrokerRegistrationResponse)
	}
	records, response := v.RegisterRequest(q, s.Live(now, id))
	if before != nil && len(records) > 0 {
		ids := append(replaced.ids, before.IncarnationID)
		s.replaced[id] = replacedIncarnations{ids: ids[max(len(ids)-replacedMax, 0):], at: now}
	}
	return records, response
}
