package session

import (
	"fmt"
	"time"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
)

// unmappedLogInterval is how often a shard logs, for one listener, that no rule matches a
// certificate.
const unmappedLogInterval = time.Minute

// subjectMapper maps the certificate subjects of an SSL listener to principals.
type subjectMapper struct {
	rules config.PrincipalRules
	// quietUntil is the earliest time to log another unmatched subject.
	quietUntil kafka.Instant
}

// newSubjectMapper returns nil unless the protocol is SSL. With SASL_SSL, SASL determines the
// principal.
func (s *Server) newSubjectMapper(listener string) (*subjectMapper, error) {
	if s.Node.Listener(listener).Protocol != config.SSL {
		return nil, nil
	}
	rules, err := config.StaticLayers(s.Static).PrincipalRules(listener)
	return &subjectMapper{rules: rules}, err
}

// principalOf returns a new connection's principal before SASL. ok is false if it must be closed.
func (a *acceptor) principalOf(c env.Conn) (principal kafka.Principal, ok bool) {
	if encrypted, ok := c.(env.TLSConn); ok && a.subjects != nil { //sim:unreached requires TLS
		if subject, shown := encrypted.PeerSubject(); shown {
			return a.mapSubject(subject, c.Remote())
		}
	}
	return kafka.Anonymous(), true
}

//sim:unreached the simulator has no TLS
func (a *acceptor) mapSubject(subject string, from env.Address) (kafka.Principal, bool) {
	name, ok := a.subjects.rules.Name(subject)
	if now := a.server.World.Loop.Now(); !ok && now >= a.subjects.quietUntil {
		a.subjects.quietUntil = now.Plus(unmappedLogInterval)
		a.server.Notify(fmt.Errorf("listener %s: disconnected %s: no rule in %s matches %q", a.listener,
			from, config.SSLPrincipalRules, subject))
	}
	return kafka.Principal{Type: "User", Name: name}, ok
}
