package saslcheck

import (
	"io"
	"net"
	"net/http"
	"net/url"
	"regexp"
	"slices"
)

// ownChallenge matches the WWW-Authenticate header of an Odradek server that verifies credentials
// with the brokers.
var ownChallenge = regexp.MustCompile(`(?i)\brealm="odradek`)

// Transport repeats a request with Kafka credentials if an Odradek server asks for them, over HTTPS
// or loopback. It keeps no verdict, because another server can take over the address. A request
// that has its own credentials is never repeated.
//
// The extra request keeps a Kafka password from reaching any other server.
type Transport struct {
	Next http.RoundTripper
	// Authorization returns the value of that header, or "" if there are no credentials.
	Authorization func(*http.Request) (string, error)
}

// RoundTrip implements http.RoundTripper.
func (t *Transport) RoundTrip(request *http.Request) (*http.Response, error) {
	response, err := t.Next.RoundTrip(request)
	if err != nil || request.Header.Get("Authorization") != "" || !isPrivate(request.URL) {
		return response, err
	}
	if response.StatusCode != http.StatusUnauthorized ||
		!slices.ContainsFunc(response.Header.Values("WWW-Authenticate"), ownChallenge.MatchString) {
		return response, nil
	}
	authorization, err := t.Authorization(request)
	if err == nil && authorization == "" {
		return response, nil
	}
	discardBody(response)
	if err != nil {
		return nil, err
	}
	request = request.Clone(request.Context())
	request.Header.Set("Authorization", authorization)
	if request.GetBody != nil {
		if request.Body, err = request.GetBody(); err != nil {
			return nil, err
		}
	}
	return t.Next.RoundTrip(request)
}

func isPrivate(u *url.URL) bool {
	host := u.Hostname()
	return u.Scheme == "https" || host == "localhost" || net.ParseIP(host).IsLoopback()
}

// discardBody reads a short body to its end, so that the connection can be reused.
func discardBody(response *http.Response) {
	_, _ = io.CopyN(io.Discard, response.Body, 4<<10) // on failure the connection is closed
	response.Body.Close()
}
