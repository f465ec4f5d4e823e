package nodelogin

import (
	"cmp"
	"context"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/oauth"

	"odradek/core/metadata/config"
	"odradek/netio/wait"
)

const (
	// refreshIntervalMin spares an endpoint that keeps returning a token that is about to expire.
	refreshIntervalMin = time.Second
	// tokenBackoffMin applies if the settings ask for less.
	tokenBackoffMin = 10 * time.Millisecond
)

// tokenSource obtains the bearer tokens of SASL OAUTHBEARER, from a file or from an OAuth 2.0 token
// endpoint, and replaces them before they expire. It is safe for concurrent use.
//
// It follows Kafka's OAuthBearerLoginCallbackHandler: the client credentials grant with a secret or
// a signed assertion, and the jwt-bearer grant. Its errors never contain a secret or a token.
type tokenSource struct {
	login config.OAuthLogin
	// file is the path of the token, or empty if it comes from endpoint.
	file     string
	endpoint *tokenEndpoint
	current  atomic.Pointer[token]
	// busy has an element while a token is being obtained.
	busy chan struct{}
	// renewing is set while Renew runs. rejected wakes it.
	renewing atomic.Bool
	rejected chan struct{}
}

// newTokenSource checks the settings and the local files that they name. It does not contact the
// endpoint.
func newTokenSource(login config.OAuthLogin) (s *tokenSource, err error) {
	s = &tokenSource{login: login, busy: make(chan struct{}, 1), rejected: make(chan struct{}, 1)}
	at, err := parseURL(login.TokenURL)
	if err != nil {
		return nil, err
	}
	if at.Scheme == "file" {
		s.file = cmp.Or(at.Opaque, at.Host+at.Path) // another program may write it later
		return s, nil
	}
	if s.endpoint, err = newEndpoint(login, at); err != nil {
		return nil, err
	}
	return s, nil
}

// Mechanism returns an OAUTHBEARER client that uses Token.
func (s *tokenSource) Mechanism() sasl.Mechanism {
	return oauth.Oauth(func(ctx context.Context) (oauth.Auth, error) {
		text, err := s.Token(ctx)
		return oauth.Auth{Token: text, Extensions: s.login.Extensions}, err
	})
}

// Token returns an unexpired token. While Renew runs, it waits for the endpoint only if there is
// none. If a token cannot be replaced, it is used until it expires.
func (s *tokenSource) Token(ctx context.Context) (string, error) {
	old := s.current.Load()
	if now := time.Now(); s.file == "" && old.validAt(now) &&
		(s.renewing.Load() || now.Before(old.refreshAt)) {
		return old.text, nil
	}
	err := s.replace(ctx, old)
	if t := s.current.Load(); t.validAt(time.Now()) {
		return t.text, nil
	}
	return "", cmp.Or(err, errExpired)
}

// Rejected makes Renew replace the token now, because a broker has rejected it.
func (s *tokenSource) Rejected(string) {
	select {
	case s.rejected <- struct{}{}:
	default:
	}
}

// Renew obtains a token and keeps replacing it until ctx is done. It calls report with the result
// of each attempt.
func (s *tokenSource) Renew(ctx context.Context, report func(error)) {
	s.renewing.Store(true)
	defer s.renewing.Store(false)
	first := max(s.login.Backoff, tokenBackoffMin)
	for backoff, old := first, (*token)(nil); ; {
		err := s.replace(ctx, old)
		if ctx.Err() != nil {
			return
		}
		if report(err); err != nil {
			wait.Sleep(ctx, backoff)
			backoff = min(2*backoff, max(s.login.BackoffMax, first))
			continue
		}
		backoff, old = first, s.current.Load()
		select {
		case <-ctx.Done():
			return
		case <-s.rejected:
		case <-time.After(time.Until(old.refreshAt)):
		}
		old = s.current.Load()
	}
}

// replace obtains a token, unless another caller has already replaced old.
func (s *tokenSource) replace(ctx context.Context, old *token) (err error) {
	select {
	case s.busy <- struct{}{}:
		defer func() { <-s.busy }()
	case <-ctx.Done():
		return ctx.Err()
	}
	if s.current.Load() != old {
		return nil
	}
	var text string
	if s.file != "" {
		text, err = readFile(s.file)
	} else {
		text, err = s.endpoint.request(ctx)
	}
	if err != nil {
		return err
	}
	now := time.Now()
	t, err := parseToken(text, now)
	if err != nil {
		return err
	}
	t.refreshAt = now.Add(refreshDelay(&s.login, t.expires.Sub(now), rand.Float64()))
	s.current.Store(t)
	return nil
}

// refreshDelay returns the time after which to replace a token that is valid for left. random is in
// [0, 1). Source: KIP-255.
func refreshDelay(l *config.OAuthLogin, left time.Duration, random float64) time.Duration {
	fraction := (float64(l.RefreshFactor) + float64(l.RefreshJitter)*random) / 1000
	delay := time.Duration(float64(left) * min(fraction, 1))
	if l.RefreshPeriodMin+l.RefreshBuffer <= left {
		delay = min(max(delay, l.RefreshPeriodMin), left-l.RefreshBuffer)
	}
	return max(delay, refreshIntervalMin)
}
