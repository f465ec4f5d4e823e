package httpsink

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"odradek/connect"
	"odradek/core/metadata/config"
	"odradek/internal/base/wait"
	"odradek/netio/certs"
)

const (
	maxBackoff       = time.Minute
	maxRetryAfter    = time.Hour
	maxRedirects     = 5
	maxResponseBytes = 64 << 10
)

type request struct {
	target
	body []byte
	key  string
}

// failure is an unsuccessful attempt. It names only the host, because URLs can be secret.
type failure struct {
	message             string
	retriable, rejected bool
	retryAfter          time.Duration
}

func (f *failure) Error() string { return f.message }

// response is an http.Response that has been read and closed.
type response struct {
	status int
	header http.Header
	body   []byte
}

type client struct {
	*options
	task *connect.Task
	http *http.Client
	wait func(context.Context, time.Duration) bool

	tokenExpiry time.Time
}

func newClient(task *connect.Task, o *options) (*client, error) {
	if err := task.Access.CheckURL(o.endpoint); err != nil {
		return nil, fmt.Errorf("http.api.url: %w", err)
	}
	if o.tokenURL != nil {
		if err := task.Access.CheckURL(o.tokenURL); err != nil {
			return nil, fmt.Errorf("oauth2.token.url: %w", err)
		}
	}
	transport := task.Access.Transport()
	if values := task.Config.Prefixed(tlsPrefix); len(values) > 0 {
		settings := config.ReadTLS(func(name string) string { return values[name] })
		profile, err := certs.LoadWith(settings, func(path string) (string, error) {
			contents, err := task.Access.ReadFile(path)
			return string(contents), err
		})
		if err != nil {
			return nil, err
		}
		// Use Go's standard certificate verification. The profile's own check accepts one fixed host, but
		// the OAuth token endpoint may be on another.
		t := profile.Client("")
		t.RootCAs, t.InsecureSkipVerify, t.VerifyConnection = t.ClientCAs, false, nil
		transport.TLSClientConfig = t
	}
	return &client{options: o, task: task, wait: wait.Sleep, http: &http.Client{
		Transport:     transport,
		Timeout:       task.Config.Duration("http.request.timeout.ms"),
		CheckRedirect: checkRedirect,
	}}, nil
}

// checkRedirect allows a redirect only to the same method, scheme and host, so that the body is
// preserved and credentials do not reach another host.
func checkRedirect(next *http.Request, via []*http.Request) error {
	if first := via[0]; len(via) > maxRedirects || next.Method != first.Method ||
		next.URL.Scheme != first.URL.Scheme || next.URL.Host != first.URL.Host {
		return http.ErrUseLastResponse
	}
	return nil
}

// send delivers a request, with retries.
func (c *client) send(ctx context.Context, r request) error {
	first := c.task.Config.Duration("retry.backoff.ms")
	for retries := 0; ; retries++ {
		f := c.attempt(ctx, r)
		switch {
		case f == nil:
			return nil
		case ctx.Err() != nil:
			return ctx.Err()
		case !f.retriable:
			return f
		case retries == c.task.Config.Int("max.retries"):
			if !c.wait(ctx, f.retryAfter) { // honour Retry-After before the task fails and restarts
				return ctx.Err()
			}
			return fmt.Errorf("%w (after %d retries)", f, retries)
		}
		backoff := wait.Backoff(retries+1, first, max(first, maxBackoff))
		delay := max(backoff+rand.N(backoff/5+1), f.retryAfter)
		c.task.Logger.Warn("request failed; retrying",
			"error", f, "delay", delay.Round(time.Millisecond))
		if !c.wait(ctx, delay) {
			return ctx.Err()
		}
	}
}

func (c *client) attempt(ctx context.Context, r request) *failure {
	cachedToken := time.Now().Before(c.tokenExpiry)
	if c.tokenURL != nil && !cachedToken {
		if f := c.fetchToken(ctx); f != nil {
			return f
		}
	}
	header := c.header.Clone()
	if c.keyHeader != "" {
		header.Set(c.keyHeader, r.key)
	}
	res, f := c.do(ctx, r, header)
	gone := res.status == http.StatusNotFound || res.status == http.StatusGone
	if f != nil || res.status/100 == 2 || gone && r.method == http.MethodDelete {
		return f
	}
	if res.status == http.StatusUnauthorized && cachedToken {
		c.tokenExpiry = time.Time{}
		return c.attempt(ctx, r)
	}
	f = c.statusFailure(c.endpoint.Host, res)
	switch f.rejected = c.reject[res.status]; {
	case f.rejected:
		f.message += c.excerpt(res.body)
	case res.status/100 == 3:
		f.message += "; set http.api.url to the final URL"
	case res.status == http.StatusUnauthorized || res.status == http.StatusForbidden:
		f.message += "; check auth.type and the credentials"
	case !f.retriable:
		f.message += "; check the URL, method and headers, or add it to reject.on.status.codes"
	}
	return f
}

func (c *client) statusFailure(host string, res response) *failure {
	return &failure{
		message:    fmt.Sprintf("%s returned %d %s", host, res.status, http.StatusText(res.status)),
		retriable:  c.retry[res.status],
		retryAfter: retryAfter(res.header, time.Now()),
	}
}

func (c *client) do(ctx context.Context, r request, header http.Header) (response, *failure) {
	req, err := http.NewRequestWithContext(ctx, r.method, r.url, bytes.NewReader(r.body))
	if err != nil {
		return response{}, &failure{message: "the URL is invalid; check http.api.url"}
	}
	req.Header = header
	res, err := c.http.Do(req)
	if err != nil {
		if withURL, ok := errors.AsType[*url.Error](err); ok {
			err = withURL.Err
		}
		// Cut the error at its first quotation: net/http quotes parts of a malformed response, which may
		// echo secrets from the request.
		cause, _, _ := strings.Cut(err.Error(), ` "`)
		f := &failure{message: "request to " + req.URL.Host + ": " + cause, retriable: true}
		if _, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
			f.message, f.retriable = f.message+"; check https.ssl.truststore.location", false
		}
		return response{}, f
	}
	defer res.Body.Close()
	body, _ := io.ReadAll(io.LimitReader(res.Body, maxResponseBytes)) // only the status matters
	return response{res.StatusCode, res.Header, body}, nil
}

// retryAfter returns the delay in the Retry-After header. A date is relative to the server's clock.
func retryAfter(header http.Header, now time.Time) time.Duration {
	value := header.Get("Retry-After")
	if seconds, err := strconv.ParseFloat(value, 64); err == nil && seconds >= 0 {
		return time.Duration(min(seconds, maxRetryAfter.Seconds()) * float64(time.Second))
	}
	date, err := http.ParseTime(value)
	if err != nil {
		return 0
	}
	if sent, err := http.ParseTime(header.Get("Date")); err == nil {
		now = sent
	}
	return min(max(date.Sub(now), 0), maxRetryAfter)
}
