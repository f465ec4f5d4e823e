package nodelogin

import (
	"context"
	"sync"
	"time"

	"odradek/core/env"
	"odradek/core/metadata/config"
)

const (
	// attemptTimeout limits one attempt to obtain credentials, which may try several KDCs.
	attemptTimeout = 30 * time.Second
	// failureBackoff is how long a failure is returned again without another attempt.
	failureBackoff = time.Second
	// rejectionInterval is the minimum time between replacements of a rejected credential.
	rejectionInterval = 5 * time.Second
	// logInterval is the interval between log messages about a failure that persists.
	logInterval = time.Minute
)

// login limits and logs the requests to one source.
type login struct {
	source source
	// service names the outside service in errors.
	service string
	// renewals logs the results of Renew.
	renewals *outage

	mu      sync.Mutex
	targets map[string]*target
}

// target is the state for one peer address.
type target struct {
	// busy has an element during an attempt, and guards failure and failedAt.
	busy     chan struct{}
	failure  error
	failedAt time.Time
	attempts *outage
	// rejectedAt is guarded by login.mu.
	rejectedAt time.Time
}

func newLogin(s source, mechanism string, log env.Log) *login {
	service, remedy := "the token endpoint",
		"check the identity provider, sasl.oauthbearer.token.endpoint.url and the client credentials"
	if mechanism == config.MechanismGSSAPI {
		service, remedy = "the KDC", "check the KDC, krb5.conf, the keytab and the clocks, and that"+
			" each node has a principal for its advertised host name"
	}
	return &login{source: s, service: service, targets: map[string]*target{},
		renewals: &outage{log: log, attrs: []any{"mechanism", mechanism}, remedy: remedy}}
}

func (l *login) target(address string) *target {
	l.mu.Lock()
	defer l.mu.Unlock()
	t := l.targets[address]
	if t == nil {
		all := l.renewals
		t = &target{busy: make(chan struct{}, 1), attempts: &outage{log: all.log, remedy: all.remedy,
			attrs: append([]any{"address", address}, all.attrs...)}}
		l.targets[address] = t
	}
	return t
}

// begin starts an exchange. Closing abandoned ends the wait for an earlier attempt, but not an
// attempt that has started: its result is cached for the next call.
func (l *login) begin(lifetime context.Context, abandoned <-chan struct{}, address string) (
	a env.Authentication, err error) {
	t := l.target(address)
	select {
	case t.busy <- struct{}{}:
		defer func() { <-t.busy }()
	case <-abandoned:
		return a, context.Canceled
	}
	if t.failure != nil && time.Since(t.failedAt) < failureBackoff {
		return a, t.failure
	}
	ctx, cancel := context.WithTimeout(lifetime, attemptTimeout)
	defer cancel()
	session, first, err := l.source.Mechanism().Authenticate(ctx, address)
	t.failure, t.failedAt = err, time.Now()
	if lifetime.Err() == nil {
		t.attempts.report(err)
	}
	if err != nil {
		return a, err
	}
	return env.Authentication{First: first, Challenge: session.Challenge,
		Rejected: func() { l.rejected(t, address) }}, nil
}

func (l *login) rejected(t *target, address string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if time.Since(t.rejectedAt) >= rejectionInterval {
		t.rejectedAt = time.Now()
		l.source.Rejected(address)
	}
}

// outage logs the start and the end of a series of failures, and a reminder every logInterval.
// Calls of report must not overlap.
type outage struct {
	log    env.Log
	attrs  []any
	remedy string
	// loggedAt is zero while there is no failure.
	loggedAt time.Time
}

func (o *outage) report(err error) {
	switch {
	case err == nil && !o.loggedAt.IsZero():
		o.loggedAt = time.Time{}
		o.log.Info("obtained credentials for other nodes again", o.attrs...)
	case err != nil && time.Since(o.loggedAt) >= logInterval:
		o.loggedAt = time.Now()
		o.log.Warn("cannot obtain credentials for other nodes; retrying, and using unexpired ones",
			append([]any{"error", err, "remedy", o.remedy}, o.attrs...)...)
	}
}
