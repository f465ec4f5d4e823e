package kraft

import (
	"errors"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/controller"
	"odradek/core/acl"
	"odradek/core/kafka"
	"odradek/core/peer"
	"odradek/core/task"
)

// A forwarded request travels in an Envelope. The exception is this node's own request to Apache
// Kafka, which does not know the principal acl.Node. Kafka authorizes a direct request by the
// connection's principal instead. To send an Envelope, that principal needs only CLUSTER_ACTION.

// forwardTo sends a request to a connected quorum leader, and returns the response and the tags of
// its Envelope. The error is kafka.ErrNotController if the request can be retried. After any other
// error the outcome is unknown.
func (m *Manager) forwardTo(t *task.Task, leader *peer.Peer, caller *kafka.Caller, q kmsg.Request,
	deadline kafka.Instant) (response kmsg.Response, tags kmsg.Tags, err error) {
	version, err := leader.VersionFor(q)
	if err != nil {
		return controller.ErrorResponse(caller, q, kafka.ErrUnsupportedVersion, kmsg.StringPtr(
			"The active controller is too old for this request.")), tags, nil
	}
	if m.isKafka(leader) && caller.Principal == acl.Node() {
		if response, err = leader.Request(t, q, deadline); isNotController(response) {
			return nil, tags, kafka.ErrNotController
		}
		return response, tags, err
	}
	wrapped := newEnvelope(caller, q, version)
	if wrapped == nil {
		return controller.ErrorResponse(caller, q, kafka.ErrInvalidRequest, kmsg.StringPtr(
			"A string in the request is too long.")), tags, nil
	}
	reply, err := leader.Request(t, wrapped, deadline)
	if err != nil {
		return nil, tags, err
	}
	envelope := reply.(*kmsg.EnvelopeResponse)
	m.Compute(t, len(envelope.ResponseData)/decodedBytesPerRecord, func() {
		response, err = openEnvelope(q, version, envelope)
	})
	if err == nil || errors.Is(err, kafka.ErrNotController) {
		return response, envelope.UnknownTags, err
	}
	m.World.Log.Error("the controller rejected a forwarded request",
		"api", kmsg.NameForKey(q.Key()), "address", leader.Address(), "error", err,
		"remedy", "check the controller's version and this node's CLUSTER_ACTION permission")
	return controller.ErrorResponse(caller, q, kafka.ErrUnknownServerError, kmsg.StringPtr(
		"The controller rejected the forwarded request; see the broker's log.")), tags, nil
}

// isKafka reports whether to use the forwarding format for Apache Kafka. Odradek's controller
// accepts it too, so some simulated runs use it.
func (m *Manager) isKafka(leader *peer.Peer) bool {
	return leader.Software() == peer.Kafka || m.World.Limit("forms of forwarding", 1, 2) == 1
}

// isNotController reports whether a former controller rejected one of this node's own requests.
func isNotController(response kmsg.Response) bool {
	const code = int16(kafka.ErrNotController)
	switch r := response.(type) {
	case *kmsg.AllocateProducerIDsResponse:
		return r.ErrorCode == code
	case *kmsg.CreateTopicsResponse:
		return len(r.Topics) > 0 && r.Topics[0].ErrorCode == code
	}
	return false
}

// newEnvelope wraps q, encoded in the given version. It returns nil if a string is too long.
func newEnvelope(caller *kafka.Caller, q kmsg.Request, version int16) *kmsg.EnvelopeRequest {
	defer q.SetVersion(q.GetVersion())
	q.SetVersion(version)
	e := kmsg.NewPtrEnvelopeRequest()
	format := kmsg.NewRequestFormatter(kmsg.FormatterClientID(caller.ClientID))
	frame := format.AppendRequest(nil, q, 0)
	if frame == nil {
		return nil
	}
	e.RequestData = frame[4:]
	e.RequestPrincipal = encodePrincipal(caller)
	e.ClientHostAddress = encodeClientHost(caller.Host)
	return e
}

var errEnvelope = errors.New("the response in the envelope is truncated")

// openEnvelope decodes the response to a request that was forwarded in the given version, and
// converts it to the version of q.
func openEnvelope(q kmsg.Request, version int16,
	envelope *kmsg.EnvelopeResponse) (kmsg.Response, error) {
	if envelope.ErrorCode != 0 {
		return nil, kafka.ErrorCode(envelope.ErrorCode)
	}
	body := envelope.ResponseData
	if len(body) < 5 {
		return nil, errEnvelope
	}
	response := q.ResponseKind()
	response.SetVersion(version)
	if body = body[4:]; response.IsFlexible() {
		body = body[1:]
	}
	if err := response.ReadFrom(body); err != nil {
		return nil, err
	}
	response.SetVersion(q.GetVersion())
	// From version 2, an UpdateFeatures response has no per-feature results, so report the first
	// failure as the top-level error.
	if r, ok := response.(*kmsg.UpdateFeaturesResponse); ok && r.Version >= 2 && r.ErrorCode == 0 {
		failed := func(f kmsg.UpdateFeaturesResponseResult) bool { return f.ErrorCode != 0 }
		if i := slices.IndexFunc(r.Results, failed); i >= 0 {
			r.ErrorCode, r.ErrorMessage = r.Results[i].ErrorCode, r.Results[i].ErrorMessage
		}
	}
	return response, nil
}
