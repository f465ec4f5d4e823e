package access

import "errors"

// Errors of Exposure.Check.
var (
	// ErrUnauthenticated means that other machines could use the console without signing in.
	ErrUnauthenticated = errors.New("the console would be open to the network without sign-in")
	// ErrPlainHTTP means that users would send their passwords over the network unencrypted.
	ErrPlainHTTP = errors.New("the console would receive passwords over the network without HTTPS")
)

// Exposure describes who can reach the console, and which risks the operator has accepted.
type Exposure struct {
	// Loopback reports that the server is bound to a loopback address, and HTTPS that it uses TLS.
	Loopback, HTTPS bool
	// AllowUnauthenticated suppresses ErrUnauthenticated, and AllowPlainHTTP suppresses ErrPlainHTTP.
	AllowUnauthenticated, AllowPlainHTTP bool
}

// Check returns an error if the console must not be served, given whether users sign in.
func (e Exposure) Check(signIn bool) error {
	switch {
	case e.Loopback:
		return nil
	case !signIn && !e.AllowUnauthenticated:
		return ErrUnauthenticated
	case signIn && !e.HTTPS && !e.AllowPlainHTTP:
		return ErrPlainHTTP
	}
	return nil
}
