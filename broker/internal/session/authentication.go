package session

import (
	"fmt"
	"time"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/sasl"
	"odradek/core/task"
	"odradek/core/wire"
)

const (
	// authenticationTimeout is how long a login may take, from the connection or from the handshake that
	// begins another one. Without it strangers could keep all connections until they are idle.
	authenticationTimeout = 30 * time.Second
	// versionRequestsMax is how often ApiVersions may be asked in vain before a login: a client
	// steps down from its newest version. The answers of one that does not read would pile up.
	versionRequestsMax = 8
	// reauthenticationIntervalMin is the least time between two renewals of a connection's login (KIP-368).
	reauthenticationIntervalMin = time.Second
)

// authentication is the state of a connection of a listener with SASL.
//
//	awaitsHandshake --SaslHandshake--> exchanging --SaslAuthenticate, once or twice--> authenticated
//	                                       ^------------------SaslHandshake---------------'
//
// Requests of a login are worked on one at a time, and nothing is read behind them meanwhile. So
// the state in which a request is admitted is the one in which it is answered.
type authentication struct {
	settings *config.SASL
	state    authState
	// versionRequests is how many ApiVersions requests may still come before the handshake.
	versionRequests int
	// mechanism is that of the first handshake, exchange the one under way.
	mechanism string
	exchange  sasl.Exchange
	// identity is nil before the first login.
	identity *sasl.Identity
	// expires is from when on requests are refused, and renewable from when on the client may log in
	// again. Both may be Never.
	expires, renewable kafka.Instant
	// deadline closes the connection; it is set unless the state is authenticated.
	deadline *task.Timer
}

type authState int8

const (
	awaitsHandshake authState = iota
	exchanging
	// exchangingRaw follows version 0 of SaslHandshake: frames are messages without a header.
	exchangingRaw
	authenticated
)

// authShared is what a shard has for the logins of all its connections.
type authShared struct {
	nonces env.Random
	keys   sasl.KeySource
	counts LoginCounts
	// nextReport is from when on the next failure is logged; unreported counts those that were not.
	nextReport kafka.Instant
	unreported int
}

// LoginCounts say how the SASL logins of a shard ended, since its start.
type LoginCounts struct {
	Succeeded, Failed, Renewed int64
	// Expired counts connections that were closed as their session or credential had ended.
	Expired int64
}

// requireAuthentication has a new connection log in before anything else.
func (s *Session) requireAuthentication(settings *config.SASL) {
	loop := s.server.World.Loop
	s.auth = &authentication{settings: settings, versionRequests: versionRequestsMax,
		deadline: loop.NewTimer(s.Conn.Close)}
	s.auth.deadline.Set(loop.Now().Plus(authenticationTimeout))
}

// admits reports whether a request may be worked on in the state of the connection's login. If
// not, the connection is to be closed.
func (s *Session) admits(key int16) bool {
	l, now := s.auth, s.server.World.Loop.Now()
	switch {
	case l.state == authenticated:
		if now < l.expires || key == wire.KeySASLHandshake && now >= l.renewable {
			return true
		}
		s.server.auth.counts.Expired++
		return false
	case key == wire.KeySASLHandshake, key == wire.KeySASLAuthenticate && l.state == exchanging:
		return true
	case key == wire.KeyAPIVersions && l.state == awaitsHandshake && l.versionRequests > 0:
		l.versionRequests--
		return true
	}
	api, _ := wire.Lookup(key)
	s.authenticationFailed("it sent " + api.Name + " without logging in; is the client set up for SASL?")
	return false
}

// stepAuthentication gives the exchange a client's message. After a Failure, which is delayed, the
// connection is closed behind the answer. sessionMs is for how long a login holds, 0 for ever.
func (s *Session) stepAuthentication(t *task.Task, message []byte) (r sasl.Result,
	sessionMs int64) {
	l, world := s.auth, s.server.World
	exchange, store, now := l.exchange, s.server.Image, world.Clock.Wall()
	world.Beside(t, func() { r = exchange.Step(message, store, now) })
	if r.Identity != nil && l.identity != nil && r.Identity.Principal != l.identity.Principal {
		r = sasl.Result{Failure: &sasl.Failure{Cause: "it logged in again as somebody else",
			Message: fmt.Sprintf("Cannot change principals during re-authentication from User.%s: User.%s",
				l.identity.Principal.Name, r.Identity.Principal.Name)}}
	}
	switch {
	case r.Failure != nil:
		s.rejectAuthentication(t, l.mechanism+": "+r.Failure.Cause)
	case r.Identity != nil && !s.Closed:
		sessionMs = s.completeAuthentication(r.Identity)
		s.revalidateCredential() // the metadata may have changed during the step
	}
	return r, sessionMs
}

// completeAuthentication makes later requests those of an identity, and returns for how long, as stepAuthentication does.
func (s *Session) completeAuthentication(identity *sasl.Identity) (sessionMs int64) {
	l, clock := s.auth, s.server.World.Clock
	l.expires, l.renewable = kafka.Never, clock.Now()
	if l.identity != nil {
		l.renewable = l.renewable.Plus(reauthenticationIntervalMin)
		s.server.auth.counts.Renewed++
	} else {
		s.server.auth.counts.Succeeded++
	}
	sessionMs = max(l.settings.SessionMs[l.mechanism], 0)
	if left := max(int64(identity.Expires-clock.Wall()), 1); identity.Expires != 0 &&
		(sessionMs == 0 || left < sessionMs) {
		sessionMs = left
	}
	if sessionMs > 0 {
		l.expires = clock.Now().Plus(kafka.Milliseconds(sessionMs))
	} else {
		l.renewable = kafka.Never
	}
	l.state, l.identity, l.exchange = authenticated, identity, nil
	l.deadline.Stop()
	caller := *s.Caller
	caller.Principal, caller.ByToken = identity.Principal, identity.TokenID != ""
	s.Caller = &caller
	if limited, ok := s.Conn.(env.FrameLimiter); ok {
		limited.LiftFrameLimit()
	}
	return sessionMs
}

// rejectAuthentication waits, which slows guessing down, and has the connection closed behind the answer to
// the present request.
func (s *Session) rejectAuthentication(t *task.Task, cause string) {
	s.authenticationFailed(cause)
	t.Sleep(kafka.Milliseconds(s.auth.settings.FailureDelayMs))
	s.newTicket().Disconnect()
}

func (s *Session) authenticationFailed(cause string) {
	s.server.auth.counts.Failed++
	s.server.ReportAuthFailure(fmt.Errorf("a login from %s at listener %s has failed: %s",
		s.Caller.Host,
		s.Caller.Listener, cause))
}

// ReportAuthFailure logs a failed login, one a second at most.
func (s *Server) ReportAuthFailure(failure error) {
	all, now := &s.auth, s.World.Loop.Now()
	if now < all.nextReport {
		all.unreported++
		return
	}
	if all.unreported > 0 {
		failure = fmt.Errorf("%w (and %d others before it)", failure, all.unreported)
	}
	all.nextReport, all.unreported = now.Plus(time.Second), 0
	s.Notify(failure)
}

// RevalidateCredentials ends the sessions of users who were deleted, and of tokens that were expired, since
// an earlier image.
func (s *Server) RevalidateCredentials(before *image.Image) {
	if s.Image.SharesCredentials(before) {
		return
	}
	for c := s.sessions.first; c != nil; c = c.following {
		if c.auth != nil && c.auth.identity != nil && !c.Closed && !c.closing {
			c.revalidateCredential()
		}
	}
}

// revalidateCredential holds a session against its credential. What it has begun is still answered.
func (s *Session) revalidateCredential() {
	l, clock := s.auth, s.server.World.Clock
	until, valid := l.identity.ValidUntil(s.server.Image)
	if !valid {
		s.server.auth.counts.Expired++
		s.newTicket().Disconnect()
		for _, f := range s.waiting {
			f.Expire()
		}
	} else if until < l.identity.Expires {
		l.expires = min(l.expires, clock.Now().Plus(kafka.Milliseconds(int64(until-clock.Wall()))))
	}
}

// VersionsNegotiated records a successful ApiVersions: no other is allowed before authentication.
func (s *Session) VersionsNegotiated() {
	if l := s.auth; l != nil {
		l.versionRequests = 0 // the handshake is next
	}
}

// Nonce returns a new SASL nonce.
func (s *Server) Nonce() string { return sasl.Nonce(s.auth.nonces) }
