package worker

import (
	"context"
	"crypto/sha256"
	"crypto/subtle"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"

	"odradek/client/connectapi"
)

// The limits of REST requests.
const (
	bodyBytesMax     = 1 << 20
	requestsMax      = 64 // in progress at once
	operationTimeout = 30 * time.Second
)

// Handler returns the API's handler, including its access checks and limits.
func (a *restServer) Handler() http.Handler {
	routes, slots := a.routes(), make(chan struct{}, requestsMax)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("X-Content-Type-Options", "nosniff")
		w.Header().Set("Cache-Control", "no-store")
		if err := a.admit(w.Header(), r); err != nil {
			// Odradek's clients begin each sign-in with a request that has no credentials.
			if w.Header().Get("WWW-Authenticate") != signInChallenge {
				a.Logger.Warn("REST request rejected", "client", r.RemoteAddr, "error", err)
			}
			writeError(w, err)
			return
		}
		ctx, cancel := context.WithTimeout(r.Context(), operationTimeout)
		defer cancel()
		if !isProbe(r) {
			select {
			case slots <- struct{}{}:
				defer func() { <-slots }()
			case <-ctx.Done():
				writeError(w, connectapi.Errorf(http.StatusServiceUnavailable,
					"Too many requests are in progress; retry later"))
				return
			}
		}
		r = r.WithContext(ctx)
		r.Body = http.MaxBytesReader(w, r.Body, bodyBytesMax)
		routes.ServeHTTP(w, r)
	})
}

// isProbe reports whether r is a health check, which needs no password and never waits.
func isProbe(r *http.Request) bool { return r.URL.Path == "/health" }

func (a *restServer) admit(header http.Header, r *http.Request) error {
	var sameOrigin http.CrossOriginProtection
	switch {
	case sameOrigin.Check(r) != nil:
		return connectapi.Errorf(http.StatusForbidden, "Cross-origin browser requests are not allowed")
	case len(a.Users) == 0 && !isLoopbackHost(r.Host):
		// DNS rebinding lets a web site point its own name at 127.0.0.1. The Host check is needed only
		// without authentication, because the site cannot supply a password.
		return connectapi.Errorf(http.StatusForbidden, "Without authentication, the Host header must "+
			"be localhost or a loopback address; start the worker with --api-users to use other names")
	case len(a.Users) > 0 && !isProbe(r) && !a.authenticate(r):
		header.Set("WWW-Authenticate", `Basic realm="connect", charset="UTF-8"`)
		return connectapi.Errorf(http.StatusUnauthorized, "A valid user name and password are required")
	case a.signIn != nil && !isProbe(r):
		return a.signIn.admit(header, r)
	}
	return nil
}

func isLoopbackHost(hostPort string) bool {
	host := (&url.URL{Host: hostPort}).Hostname()
	return strings.EqualFold(host, "localhost") || net.ParseIP(host).IsLoopback()
}

func (a *restServer) authenticate(r *http.Request) bool {
	user, password, given := r.BasicAuth()
	expected, known := a.Users[user]
	// Comparing hashes hides the length of the password.
	got, want := sha256.Sum256([]byte(password)), sha256.Sum256([]byte(expected))
	return subtle.ConstantTimeCompare(got[:], want[:]) == 1 && given && known
}
