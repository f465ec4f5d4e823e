package broker

import (
	"odradek/broker/internal/api/admin"
	"odradek/broker/internal/api/metadata"
	"odradek/broker/internal/session"
	"odradek/core/assert"
	"odradek/core/wire"
)

// addRoutes registers the handlers of the APIs whose requests each run in their own task.
func (s *Shard) addRoutes(administration *admin.Handler) {
	s.handlers = session.Routes{}
	metadata.New(s.ctx, s.access, s.store, s.cluster).AddRoutes(s.handlers)
	session.Route(s.handlers, s.apiVersions)
	for _, component := range []interface{ AddRoutes(session.Routes) }{s.sessions, s.cluster,
		s.router, s.persister, s.groups, s.transactions, s.fetch, s.share, s.telemetry, s.logDirs,
		administration} {
		component.AddRoutes(s.handlers)
	}
}

// dispatch routes a request to the component that serves its API.
func (s *Shard) dispatch(k session.Ticket, r *session.RawRequest) {
	switch key := r.Header.Key; {
	case s.ctx.Withdrawn && !k.Session.ControllerListener && !isDiagnostic(key):
		r.Frame.Release()
		k.Disconnect()
	case key == wire.KeyProduce:
		s.produce.Begin(k, r)
	case key == wire.KeyFetch && k.Session.ControllerListener:
		s.cluster.BeginPeerFetch(k, *r)
	case key == wire.KeyFetch:
		s.fetch.Begin(k, r)
	case key == wire.KeyShareFetch, key == wire.KeyShareAcknowledge:
		s.share.Begin(k, r)
	case key == wire.KeyOffsetCommit:
		s.groups.BeginCommit(k, r)
	case wire.ForPeers(key) && !k.Session.ControllerListener, wire.ForTelemetry(key) &&
		s.telemetry == nil:
		r.Frame.Release()
		k.Disconnect()
	default:
		s.sessions.BeginTask(k, *r, s.handlers[key])
	}
}

// isDiagnostic reports whether a broker with stale metadata still serves an API, so that an
// operator can find the cause.
func isDiagnostic(key int16) bool {
	switch key {
	case wire.KeyAPIVersions, wire.KeySASLHandshake, wire.KeySASLAuthenticate,
		wire.KeyDescribeLogDirs, wire.KeyDescribeQuorum:
		return true
	}
	return false
}

// receive passes a message from another shard to its component. The busiest components are tried
// first.
func (s *Shard) receive(_ int, message any) {
	handled := s.produce.Receive(message) || s.fetch.Receive(message) || s.groups.Receive(message) ||
		s.ctx.Receive(message) || s.share.Receive(message) || s.cluster.Receive(message) ||
		s.quotas.Receive(message)
	assert.That(handled, "every message between shards is known")
}
