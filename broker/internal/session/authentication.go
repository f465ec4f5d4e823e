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
	// authenticationTimeout limits the time that authentication may take, counted from the opening of
	// the connection or from the handshake that starts re-authentication. Without it, unauthenticated
	// clients could hold all connections until the idle timeout.
	authenticationTimeout = 30 * time.Second
	// versionRequestsMax limits failed ApiVersions requests before authentication. A client needs a
	// few to find a supported version, but unread responses must not accumulate.
	versionRequestsMax = 8
	// reauthenticationIntervalMin is the minimum time between re-authentications (KIP-368).
	reauthenticationIntervalMin = time.Second
)

// authentication is the SASL state of a connection.
//
//	awaitsHandshake --SaslHandshake--> exchanging --SaslAuthenticate (1 to 3)--> authenticated
//	                                       ^------------------SaslHandshake---------------'
//
// The connection is paused during each SASL request, so the state cannot change between admitting a
// request and handling it.
type authentication struct {
	settings *config.SASL
	state    authState
	// versionRequests is the number of ApiVersions requests still allowed before the handshake.
	versionRequests int
	// mechanism is fixed by the first handshake. exchange is the exchange in progress.
	mechanism string
	exchange  sasl.Exchange
	// identity is nil until the first authentication succeeds.
	identity *sasl.Identity
	// expires is when the session ends, and renewable the earliest time to re-authenticate. Both may
	// be Never.
	expires, renewable kafka.Instant
	// deadline closes the connection if authentication takes too long. It runs in every state except
	// authenticated.
	deadline *task.Timer
}

type authState int8

const (
	awaitsHandshake authState = iota
	exchanging
	// exchangingRaw follows SaslHandshake version 0. Each frame is a SASL token without a header.
	exchangingRaw
	authenticated
)

// authShared is the SASL state that a shard's connections share.
type authShared struct {
	nonces env.Random
	keys   sasl.KeySource
	counts authCounts
	// nextReport is the earliest time to log another failure. unreported counts the failures that were
	// not logged.
	nextReport kafka.Instant
	unreported int
}

// authCounts counts the results of a shard's SASL authentications since startup.
type authCounts struct {
	Succeeded, Failed, Renewed int64
	// Expired counts connections closed because their session or credential expired.
	Expired int64
}

// requireAuthentication makes a new connection authenticate before other requests.
func (s *Session) requireAuthentication(settings *config.SASL) {
	loop := s.server.World.Loop
	s.auth = &authentication{settings: settings, versionRequests: versionRequestsMax,
		deadline: loop.NewTimer(s.Conn.Close)}
	s.auth.deadline.Set(loop.Now().Plus(authenticationTimeout))
}

// admits reports whether the authentication state allows a request. If not, the caller closes the
// connection.
func (s *Session) admits(key int16) bool {
	auth, now := s.auth, s.server.World.Loop.Now()
	switch {
	case auth.state == authenticated:
		if now < auth.expires || key == wire.KeySASLHandshake && now >= auth.renewable {
			return true
		}
		s.server.auth.counts.Expired++
		return false
	case key == wire.KeySASLHandshake, key == wire.KeySASLAuthenticate && auth.state == exchanging:
		return true
	case key == wire.KeyAPIVersions && auth.state == awaitsHandshake && auth.versionRequests > 0:
		auth.versionRequests--
		return true
	}
	api, _ := wire.Lookup(key)
	s.authenticationFailed("the client sent " + api.Name +
		" before authenticating; configure it for SASL")
	return false
}

// stepAuthentication passes a client's token to the exchange. A failure is delayed and closes the
// connection after the response. sessionMs is the session lifetime; 0 means unlimited.
func (s *Session) stepAuthentication(t *task.Task, message []byte) (r sasl.Result,
	sessionMs int64) {
	auth, world := s.auth, s.server.World
	exchange, store, now := auth.exchange, s.server.Image, world.Clock.Wall()
	world.OnWorker(t, func() { r = exchange.Step(message, store, now) })
	if r.Identity != nil && auth.identity != nil && r.Identity.Principal != auth.identity.Principal {
		r = sasl.Result{Failure: &sasl.Failure{Cause: "the client re-authenticated as a different " +
			"principal",
			Message: fmt.Sprintf("Cannot change principals during re-authentication from User.%s: User.%s",
				auth.identity.Principal.Name, r.Identity.Principal.Name)}}
	}
	switch {
	case r.Failure != nil && r.Failure.Retriable:
		s.authenticationFailed(auth.mechanism + ": " + r.Failure.Cause)
		t.Sleep(kafka.Milliseconds(auth.settings.FailureDelayMs))
		s.Conn.Close()
	case r.Failure != nil:
		s.rejectAuthentication(t, auth.mechanism+": "+r.Failure.Cause)
	case r.Identity != nil && !s.Closed:
		sessionMs = s.completeAuthentication(r.Identity)
		s.revalidateCredential() // the metadata may have changed during the step
	}
	return r, sessionMs
}

// completeAuthentication sets the principal for later requests and returns the session lifetime.
func (s *Session) completeAuthentication(identity *sasl.Identity) (sessionMs int64) {
	auth, clock := s.auth, s.server.World.Clock
	auth.expires, auth.renewable = kafka.Never, clock.Now()
	if auth.identity != nil {
		auth.renewable = auth.renewable.Plus(reauthenticationIntervalMin)
		s.server.auth.counts.Renewed++
	} else {
		s.server.auth.counts.Succeeded++
		s.countMemory()
	}
	sessionMs = max(auth.settings.SessionMs[auth.mechanism], 0)
	if left := max(int64(identity.Expires-clock.Wall()), 1); identity.Expires != 0 &&
		(sessionMs == 0 || left < sessionMs) {
		sessionMs = left
	}
	if sessionMs > 0 {
		auth.expires = clock.Now().Plus(kafka.Milliseconds(sessionMs))
	} else {
		auth.renewable = kafka.Never
	}
	auth.state, auth.identity, auth.exchange = authenticated, identity, nil
	auth.deadline.Stop()
	caller := *s.Caller
	caller.Principal, caller.ByToken = identity.Principal, identity.TokenID != ""
	s.Caller = &caller
	s.Conn.LiftFrameLimit()
	return sessionMs
}

// rejectAuthentication sleeps to slow down password guessing, and closes the connection after the
// current response.
func (s *Session) rejectAuthentication(t *task.Task, cause string) {
	s.authenticationFailed(cause)
	t.Sleep(kafka.Milliseconds(s.auth.settings.FailureDelayMs))
	s.newTicket().Disconnect()
}

func (s *Session) authenticationFailed(cause string) {
	s.server.auth.counts.Failed++
	s.server.ReportAuthFailure(fmt.Errorf("authentication from %s on listener %s failed: %s",
		s.Caller.Host,
		s.Caller.Listener, cause))
}

// ReportAuthFailure logs a failed authentication, at most once per second.
func (s *Server) ReportAuthFailure(failure error) {
	all, now := &s.auth, s.World.Loop.Now()
	if now < all.nextReport {
		all.unreported++
		return
	}
	if all.unreported > 0 {
		failure = fmt.Errorf("%w (%d earlier failures were not logged)", failure, all.unreported)
	}
	all.nextReport, all.unreported = now.Plus(time.Second), 0
	s.Notify(failure)
}

// RevalidateCredentials closes the sessions whose user has been deleted or whose delegation token
// has been expired. before is the previous metadata image.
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

// revalidateCredential closes or shortens the session if its credential has changed. In-flight
// requests still get responses.
func (s *Session) revalidateCredential() {
	auth, clock := s.auth, s.server.World.Clock
	until, valid := auth.identity.ValidUntil(s.server.Image)
	if !valid {
		s.server.auth.counts.Expired++
		s.newTicket().Disconnect()
		s.expireLongPoll()
	} else if until < auth.identity.Expires {
		auth.expires = min(auth.expires, clock.Now().Plus(kafka.Milliseconds(int64(until-clock.Wall()))))
	}
}

// VersionsNegotiated records a successful ApiVersions request. The client may not send another
// until it has authenticated.
func (s *Session) VersionsNegotiated() {
	if auth := s.auth; auth != nil {
		auth.versionRequests = 0 // the handshake is next
	}
}

// Nonce returns a new SASL nonce.
func (s *Server) Nonce() string { return sasl.Nonce(s.auth.nonces) }
