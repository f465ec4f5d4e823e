package session

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/sasl"
	"odradek/core/task"
)

// SaslHandshake (key 17) selects the SASL mechanism, or starts re-authentication of an expiring
// session (KIP-368). For an unsupported mechanism it returns the enabled ones and closes the
// connection.
//
// Versions: after 0, tokens follow as frames without a header; after 1, in SaslAuthenticate.
func (s *Server) saslHandshake(t *task.Task, q *Request,
	body *kmsg.SASLHandshakeRequest) kmsg.Response {
	response, l := kmsg.NewPtrSASLHandshakeResponse(), q.Session.auth
	reject := func(code kafka.ErrorCode, cause string) kmsg.Response {
		q.Session.rejectAuthentication(t, cause)
		response.ErrorCode = int16(code)
		return response
	}
	if l == nil || l.state == authenticated && t.Now() < l.renewable {
		response.ErrorCode = int16(kafka.ErrIllegalSASLState)
		return response
	}
	if l.state == exchanging {
		return reject(kafka.ErrIllegalSASLState, "the client sent a second SaslHandshake")
	}
	response.SupportedMechanisms = l.settings.Mechanisms
	if l.state == authenticated {
		response.SupportedMechanisms = []string{l.mechanism}
		l.deadline.Set(t.Now().Plus(authenticationTimeout))
	}
	if !slices.Contains(response.SupportedMechanisms, body.Mechanism) {
		return reject(kafka.ErrUnsupportedSASLMechanism,
			fmt.Sprintf("the client requested mechanism %.32q; the enabled mechanisms are %q",
				body.Mechanism,
				response.SupportedMechanisms))
	}
	server := sasl.Server{Settings: l.settings, Keys: s.auth.keys}
	if q.Session.ControllerListener {
		server.Node = s.Node.Cluster.ControllerLogin
	}
	l.mechanism, l.exchange = body.Mechanism, server.Begin(body.Mechanism, s.Nonce())
	if l.state = exchanging; body.Version == 0 {
		l.state = exchangingRaw
	}
	return response
}
