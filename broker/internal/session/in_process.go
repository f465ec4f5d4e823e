package session

import (
	"odradek/core/env"
	"odradek/core/kafka"
)

// inProcess is the connection of an in-process session. Handlers use only its local address.
type inProcess struct{ env.Conn }

// Local implements env.Conn.
func (inProcess) Local() env.Address { return "localhost:0" }

// InProcessSession returns a session for requests that the node sends to itself.
func (s *Server) InProcessSession(caller *kafka.Caller) *Session {
	return &Session{server: s, Caller: caller, Conn: inProcess{}}
}
