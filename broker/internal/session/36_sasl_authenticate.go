package session

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/core/wire"
)

// SaslAuthenticate (key 36) exchanges one SASL token. A failure is returned after
// connection.failed.authentication.delay.ms and closes the connection. As in Kafka, a retriable
// Kerberos failure closes it without a response.
//
// Version 1 adds the session lifetime (KIP-368).
func (s *Server) saslAuthenticate(t *task.Task, q *Request,
	body *kmsg.SASLAuthenticateRequest) kmsg.Response {
	response := kmsg.NewPtrSASLAuthenticateResponse()
	if auth := q.Session.auth; auth == nil || auth.state != exchanging {
		response.ErrorCode = int16(kafka.ErrIllegalSASLState)
		response.ErrorMessage = new("SaslAuthenticate request received after successful authentication")
		return response
	}
	result, sessionMs := q.Session.stepAuthentication(t, body.SASLAuthBytes)
	if result.Failure != nil {
		response.ErrorCode = int16(kafka.ErrSASLAuthenticationFailed)
		response.ErrorMessage = &result.Failure.Message
		return response
	}
	response.ErrorMessage = new(string) // empty, as in Kafka
	response.SASLAuthBytes, response.SessionLifetimeMillis = result.Reply, sessionMs
	return response
}

// receiveRawToken handles a SASL token without a request header. A failure has no response.
func (s *Session) receiveRawToken(frame *env.Frame) {
	message, k, server := slices.Clone(frame.Payload), s.newTicket(), s.server
	frame.Release()
	s.exclusive = true
	s.updatePause()
	server.World.Loop.SpawnIn(s.Class(len(message)), "a message of SASL", func(t *task.Task) {
		result, _ := s.stepAuthentication(t, message)
		if result.Failure != nil || result.NoReply {
			k.SkipResponse()
			return
		}
		server.Scratch = append(wire.BeginFrame(server.Scratch[:0]), result.Reply...)
		wire.EndFrame(server.Scratch, 0, 0)
		server.RespondScratch(k)
	})
}
