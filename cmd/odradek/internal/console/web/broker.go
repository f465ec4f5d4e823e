package web

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/admin"
)

// AnyBroker returns a responding broker for requests that any broker can serve, such as Metadata.
// Request.Client might send them to a hung broker.
func (r *Request) AnyBroker() (kmsg.Requestor, error) {
	return State[admin.BrokerPicker](r.Session).Pick(r.Context(), r.Client())
}
