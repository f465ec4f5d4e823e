package saslcheck

import (
	"context"
	"errors"
	"net/http"
	"net/netip"
	"slices"
	"time"

	"odradek/netio/httpguard"
)

// mechanismsLifetime is how long the list of the listener's mechanisms is cached.
const mechanismsLifetime = time.Minute

var (
	errWrongPassword = errorf(http.StatusUnauthorized,
		"authentication failed: the Kafka user name or password is incorrect")
	errWrongToken = errorf(http.StatusUnauthorized,
		"authentication failed: the token is invalid or has expired")
)

// verify presents the credentials to a broker, and stores the verdict. The caller holds the
// session's lock. The request's context does not apply, because other requests wait for the result,
// and because a client could otherwise hang up to escape the throttles.
func (u *User) verify() *verdict {
	ctx, cancel := context.WithTimeout(u.lifetime, u.options.Brokers.timeout())
	defer cancel()
	s, err := u.session, u.attempt(ctx)
	failure, explained := errors.AsType[*Error](err)
	switch {
	case err == nil:
		s.decided = true
	case !explained:
		u.options.Logger.Warn("the "+u.options.Server+" cannot verify credentials", "error", err)
		err = errUnavailable
	case failure.Status == http.StatusUnauthorized:
		u.options.Logger.Warn(u.options.Server+" authentication failed", "user", truncate(u.Name()),
			"client", u.address)
		s.decided, s.mechanism = true, ""
	}
	v := &verdict{err: err, expires: u.options.Now().Add(CredentialLifetime)}
	if err != nil {
		v.expires = u.options.Now().Add(failureLifetime)
	}
	s.verdict.Store(v)
	return v
}

// attempt calls connect within the limits on concurrency and on guesses.
func (u *User) attempt(ctx context.Context) error {
	slots := u.attempts
	if u.session.mechanism != "" {
		slots = u.renewals
	}
	select {
	case slots <- struct{}{}:
		defer func() { <-slots }()
	case <-ctx.Done():
		return errors.New("too many verifications are in progress")
	}
	if u.session.decided {
		return u.connect(ctx)
	}
	refund, wait := u.charge()
	if wait > 0 {
		return errorf(http.StatusTooManyRequests, "too many failed authentications from this address; "+
			"retry in %v", wait.Truncate(time.Second)+time.Second)
	}
	err := u.connect(ctx)
	if err != errWrongPassword && err != errWrongToken {
		refund()
	}
	return err
}

// charge counts an attempt against the throttles, or returns the time to wait.
func (u *User) charge() (refund func(), wait time.Duration) {
	address, _ := netip.ParseAddrPort(u.address) // invalid addresses share a key
	now, client := u.options.Now(), httpguard.ClientKey(address.Addr().Unmap())
	account := client + " " + truncate(u.given.User)
	refundClient := func() { u.byClient.Refund(client) }
	if wait = u.byClient.Take(client, now); wait > 0 || u.given.Mechanism == Bearer {
		return refundClient, wait
	}
	if wait = u.byAccount.Take(account, now); wait > 0 {
		refundClient()
	}
	return func() { refundClient(); u.byAccount.Refund(account) }, wait
}

// connect opens the session's connection. Basic credentials do not name a mechanism, and a user
// need not have a password for each, so it tries all that are enabled.
func (u *User) connect(ctx context.Context) error {
	wrong, known := errWrongPassword, u.session.mechanism
	candidates := PasswordMechanisms
	if u.given.Mechanism == Bearer {
		wrong, candidates = errWrongToken, []string{Bearer}
	}
	if known != "" {
		if accepted, err := u.connectWith(ctx, known); accepted ||
			err != nil && !errors.Is(err, ErrNotVerifiable) {
			return err
		}
	}
	enabled, err := u.enabledMechanisms(ctx)
	if err != nil {
		return err
	}
	candidates = slices.DeleteFunc(slices.Clone(candidates),
		func(name string) bool { return !slices.Contains(enabled, name) })
	if len(candidates) == 0 {
		return errorf(http.StatusUnauthorized, "authentication failed: the cluster accepts only %v; "+
			"send a bearer token for OAUTHBEARER, and Basic credentials for SCRAM or PLAIN", enabled)
	}
	for _, name := range candidates {
		if accepted, err := u.connectWith(ctx, name); accepted || err != nil {
			return err
		}
	}
	return wrong
}

// connectWith tries one mechanism. A rejection is not an error.
func (u *User) connectWith(ctx context.Context, name string) (accepted bool, err error) {
	given := u.given
	given.Mechanism = name
	mechanism, wellFormed := Mechanism(given)
	if !wellFormed {
		return false, nil
	}
	open, closeConn := context.WithCancel(u.lifetime)
	defer context.AfterFunc(ctx, closeConn)()
	conn, err := u.options.Brokers.Connect(open, mechanism)
	if err == nil {
		s := u.session
		s.mechanism, s.conn, s.closer = name, conn, time.AfterFunc(connectionIdleMax, closeConn)
		return true, nil
	}
	closeConn()
	if errors.Is(err, ErrNotVerifiable) {
		u.setMechanisms(nil, time.Time{}) // the listener has changed
	} else if IsRejection(err) {
		err = nil
	}
	return false, err
}

func (a *Authenticator) enabledMechanisms(ctx context.Context) ([]string, error) {
	a.mutex.Lock()
	enabled, expire := a.mechanisms, a.mechanismsExpire
	a.mutex.Unlock()
	if a.options.Now().Before(expire) {
		return enabled, nil
	}
	enabled, err := a.options.Brokers.Mechanisms(ctx)
	if err != nil {
		return nil, err
	} else if len(enabled) == 0 {
		return nil, errors.New("the broker's listener does not use SASL")
	}
	a.setMechanisms(enabled, a.options.Now().Add(mechanismsLifetime))
	return enabled, nil
}

func (a *Authenticator) setMechanisms(enabled []string, expire time.Time) {
	a.mutex.Lock()
	defer a.mutex.Unlock()
	a.mechanisms, a.mechanismsExpire = enabled, expire
}

// truncate bounds an unverified user name.
func truncate(name string) string { return name[:min(len(name), 256)] }
