package session

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/acl"
	"odradek/core/kafka"
	"odradek/core/sasl"
	"odradek/core/task"
)

// SaslHandshake (key 17) selects the SASL mechanism, or starts re-authentication of an expiring
// session (KIP-368). For an unsupported mechanism it returns the enabled ones and closes the
// connection.
//
// After a version 0 handshake, the client sends its SASL tokens in frames without a request header.
// After a version 1 handshake, it sends them in SaslAuthenticate requests.
func (s *Server) saslHandshake(t *task.Task, q *Request,
	body *kmsg.SASLHandshakeRequest) kmsg.Response {
	response, auth := kmsg.NewPtrSASLHandshakeResponse(), q.Session.auth
	reject := func(code kafka.ErrorCode, cause string) kmsg.Response {
		q.Session.rejectAuthentication(t, cause)
		response.ErrorCode = int16(code)
		return response
	}
	if auth == nil || auth.state == authenticated && t.Now() < auth.renewable {
		response.ErrorCode = int16(kafka.ErrIllegalSASLState)
		return response
	}
	if auth.state == exchanging {
		return reject(kafka.ErrIllegalSASLState, "the client sent a second SaslHandshake")
	}
	response.SupportedMechanisms = auth.settings.Mechanisms
	if auth.state == authenticated {
		response.SupportedMechanisms = []string{auth.mechanism}
		auth.deadline.Set(t.Now().Plus(authenticationTimeout))
	}
	local := body.Mechanism == sasl.MechanismLocal && s.LocalSecret != "" && auth.identity == nil
	if !local && !slices.Contains(response.SupportedMechanisms, body.Mechanism) {
		return reject(kafka.ErrUnsupportedSASLMechanism,
			fmt.Sprintf("the client requested mechanism %.32q; the enabled mechanisms are %q",
				body.Mechanism,
				response.SupportedMechanisms))
	}
	server := sasl.Server{Settings: auth.settings, Keys: s.auth.keys, Kerberos: s.Kerberos}
	if q.Session.ControllerListener {
		server.Node = s.Node.Cluster.ControllerLogin
	}
	if auth.mechanism = body.Mechanism; local { //sim:unreached the simulator embeds no registry
		auth.exchange = sasl.Local(s.LocalSecret, acl.Node())
	} else {
		auth.exchange = server.Begin(body.Mechanism, s.Nonce())
	}
	if auth.state = exchanging; body.Version == 0 {
		auth.state = exchangingRaw
	}
	return response
}
