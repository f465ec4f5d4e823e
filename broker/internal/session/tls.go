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
	// quietUntil is when a subject without a rule is logged again.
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
func (d *acceptor) principalOf(c env.Conn) (principal kafka.Principal, ok bool) {
	if encrypted, ok := c.(env.TLSConn); ok && d.subjects != nil { //sim:unreached it has no TLS
		if subject, shown := encrypted.PeerSubject(); shown {
			return d.mapSubject(subject, c.Remote())
		}
	}
	return kafka.Anonymous(), true
}

//sim:unreached it has no TLS
func (d *acceptor) mapSubject(subject string, from env.Address) (kafka.Principal, bool) {
	name, ok := d.subjects.rules.Name(subject)
	if now := d.server.World.Loop.Now(); !ok && now >= d.subjects.quietUntil {
		d.subjects.quietUntil = now.Plus(unmappedLogInterval)
		d.server.Notify(fmt.Errorf("listener %s: disconnected %s: no rule in %s matches %q", d.listener,
			from, config.SSLPrincipalRules, subject))
	}
	return kafka.Principal{Type: "User", Name: name}, ok
}
