package access

import "errors"

// Errors of Exposure.Check.
var (
	// ErrUnauthenticated means that other machines could use the console without signing in.
	ErrUnauthenticated = errors.New("the console would be open to the network without sign-in")
	// ErrSharedCertificate means that local users could act with the console's client certificate.
	ErrSharedCertificate = errors.New(
		"every local user would have the permissions of the console's client certificate")
	// ErrPlainHTTP means that users would send their passwords over the network unencrypted.
	ErrPlainHTTP = errors.New("the console would receive passwords over the network without HTTPS")
)

// Exposure describes who can reach the console, and which risks the operator has accepted.
type Exposure struct {
	// Loopback reports that the server is bound to a loopback address, and HTTPS that it uses TLS.
	Loopback, HTTPS bool
	// HasCertificate reports that the console presents a client certificate to the brokers.
	HasCertificate bool
	// AllowPlainHTTP suppresses ErrPlainHTTP, and AllowUnauthenticated the other errors.
	AllowUnauthenticated, AllowPlainHTTP bool
}

// Check returns an error if the console must not be served, given whether users sign in.
func (e Exposure) Check(signIn bool) error {
	switch {
	case e.Loopback && e.HasCertificate && !signIn && !e.AllowUnauthenticated:
		return ErrSharedCertificate
	case e.Loopback:
		return nil
	case !signIn && !e.AllowUnauthenticated:
		return ErrUnauthenticated
	case signIn && !e.HTTPS && !e.AllowPlainHTTP:
		return ErrPlainHTTP
	}
	return nil
}
