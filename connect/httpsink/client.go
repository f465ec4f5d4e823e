package httpsink

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"math"
	"net"
	"net/http"
	"net/url"
	"regexp"
	"strconv"
	"strings"
	"time"

	"odradek/connect"
	"odradek/connect/internal/httptransport"
)

const (
	maxRedirects     = 5
	maxResponseBytes = 64 << 10
)

// setupError matches the responses of well-known servers that return 400 for wrong credentials or
// TLS settings.
var setupError = regexp.MustCompile(`\b(invalid_token|invalid_client|API_KEY_INVALID|` +
	`ExpiredToken(Exception)?|SSL certificate (was sent|error)|HTTP request .{0,15} HTTPS)\b`)

// isOutage reports whether a status never concerns the records of a request.
func isOutage(status int) bool {
	switch status {
	case http.StatusUnauthorized, http.StatusProxyAuthRequired, http.StatusRequestTimeout,
		http.StatusTooManyRequests, http.StatusBadGateway, http.StatusServiceUnavailable,
		http.StatusGatewayTimeout:
		return true
	}
	return false
}

type request struct {
	target
	body []byte
	key  string
}

// failure is an unsuccessful attempt. It names only the host, because URLs can be secret.
type failure struct {
	message             string
	retriable, rejected bool
	shared              bool // a request for any other topic would fail too
	retryAfter          time.Duration
}

func (f *failure) Error() string { return f.message }

// response is an http.Response that has been read and closed.
type response struct {
	status    int
	header    http.Header
	body      []byte
	truncated bool
}

type client struct {
	*options
	task *connect.Task
	http *http.Client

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
	transport, err := httptransport.New(task.Access, o.transport)
	if err != nil {
		return nil, err
	}
	return &client{options: o, task: task, http: &http.Client{
		Transport:     transport,
		Timeout:       o.timeout,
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

// attempt sends a request once, or twice if the access token has expired.
func (c *client) attempt(ctx context.Context, r request) (response, *failure) {
	cachedToken := time.Now().Before(c.tokenExpiry)
	if c.tokenURL != nil && !cachedToken {
		if f := c.fetchToken(ctx); f != nil {
			f.shared = true
			return response{}, f
		}
	}
	header := c.header.Clone()
	if c.keyHeader != "" {
		header.Set(c.keyHeader, r.key)
	}
	res, f := c.do(ctx, r, header)
	gone := res.status == http.StatusNotFound || res.status == http.StatusGone
	if f != nil || res.status/100 == 2 || gone && r.method == http.MethodDelete {
		return res, f
	}
	if res.status == http.StatusUnauthorized && cachedToken {
		c.tokenExpiry = time.Time{}
		return c.attempt(ctx, r)
	}
	f = c.statusFailure(c.endpoint.Host, res)
	misconfigured := res.header.Get("WWW-Authenticate") != "" ||
		setupError.Match(res.body) && !setupError.Match(r.body)
	res.body = c.redact(res.body)
	switch {
	case c.reject[res.status] && misconfigured:
		f.message += excerpt(res.body) + "; check the credentials, the URL's scheme and https.ssl.*"
	case c.reject[res.status] && f.retryAfter > 0:
		f.retriable = true
	case c.reject[res.status]:
		f.message, f.rejected = f.message+excerpt(res.body), true
	case res.status/100 == 3:
		f.message += "; set http.api.url to the final URL"
	case res.status == http.StatusUnauthorized || res.status == http.StatusForbidden:
		f.message += "; check auth.type and the credentials"
	case res.status == http.StatusProxyAuthRequired:
		f.message += "; check http.proxy.user and http.proxy.password"
	case !f.retriable && !isOutage(res.status):
		f.message += "; check the URL, method and headers, or, if this status means that the " +
			"record is invalid, add it to reject.on.status.codes"
	}
	return res, f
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
			f.shared = true
		} else if op, ok := errors.AsType[*net.OpError](err); ok {
			f.shared = op.Op == "dial" || op.Op == "proxyconnect"
		}
		return response{}, f
	}
	defer res.Body.Close()
	body, err := io.ReadAll(io.LimitReader(res.Body, maxResponseBytes))
	return response{res.StatusCode, res.Header, body, err != nil || len(body) == maxResponseBytes}, nil
}

// retryAfter returns the delay in the Retry-After header. A date is relative to the server's clock.
func retryAfter(header http.Header, now time.Time) time.Duration {
	value := header.Get("Retry-After")
	if seconds, err := strconv.ParseFloat(value, 64); err == nil && seconds >= 0 {
		return time.Duration(min(seconds, math.MaxInt32) * float64(time.Second))
	}
	date, err := http.ParseTime(value)
	for _, layout := range []string{time.RFC1123Z, "Mon, 2 Jan 2006 15:04:05 MST", time.RFC3339} {
		if err != nil { // these forms are not standard, but servers send them
			date, err = time.Parse(layout, value)
		}
	}
	if err != nil {
		return 0
	}
	if sent, err := http.ParseTime(header.Get("Date")); err == nil {
		now = sent
	}
	return max(date.Sub(now), 0)
}
