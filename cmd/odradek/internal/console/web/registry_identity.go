package web

import (
	"io"
	"net/http"
	"regexp"
	"slices"
)

// ownChallenge matches the WWW-Authenticate header of an Odradek registry, which verifies
// credentials with the brokers.
var ownChallenge = regexp.MustCompile(`(?i)\brealm="odradek`)

// identityTransport is a transport that repeats a request with the user's credentials if an Odradek
// registry asks for them. It keeps no verdict, because another server can take over the registry's
// address. A request that has the console's configured credentials is never repeated.
//
// The extra request keeps a Kafka password from reaching any other registry.
type identityTransport struct {
	next          http.RoundTripper
	authorization string // empty without sign-in
}

// usedKey is the context key of a *bool that is set if a request gets the user's credentials.
type usedKey struct{}

func (t *identityTransport) RoundTrip(request *http.Request) (*http.Response, error) {
	response, err := t.next.RoundTrip(request)
	if err != nil || t.authorization == "" || request.Header.Get("Authorization") != "" {
		return response, err
	}
	if response.StatusCode != http.StatusUnauthorized ||
		!slices.ContainsFunc(response.Header.Values("WWW-Authenticate"), ownChallenge.MatchString) {
		return response, nil
	}
	if used, ok := request.Context().Value(usedKey{}).(*bool); ok {
		*used = true
	}
	discardBody(response)
	request = request.Clone(request.Context())
	request.Header.Set("Authorization", t.authorization)
	if request.GetBody != nil {
		if request.Body, err = request.GetBody(); err != nil {
			return nil, err
		}
	}
	return t.next.RoundTrip(request)
}

// discardBody reads a short body to its end, so that the connection can be reused.
func discardBody(response *http.Response) {
	_, _ = io.CopyN(io.Discard, response.Body, 4<<10) // on failure the connection is closed
	response.Body.Close()
}
