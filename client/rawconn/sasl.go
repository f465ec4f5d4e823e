package rawconn

import (
	"context"
	"errors"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl"
)

// RejectedError means that a SASL exchange failed for a reason other than I/O.
type RejectedError struct{ Cause error }

// Error returns the message of the cause.
func (e *RejectedError) Error() string { return e.Cause.Error() }

// Unwrap returns the cause.
func (e *RejectedError) Unwrap() error { return e.Cause }

// Handshake selects a SASL mechanism. The caller must check the error code of the response.
func (c *Conn) Handshake(mechanism string) (response kmsg.SASLHandshakeResponse, err error) {
	err = c.RoundTrip(&kmsg.SASLHandshakeRequest{Version: 1, Mechanism: mechanism}, &response)
	return response, err
}

// Authenticate performs the SASL exchange after a successful Handshake with the broker at address.
// It returns a *RejectedError if either side rejects the other.
func (c *Conn) Authenticate(ctx context.Context, mechanism sasl.Mechanism, address string) error {
	session, message, err := mechanism.Authenticate(ctx, address)
	// GSSAPI is done before its last message has been sent and accepted.
	for done := false; err == nil && (!done || len(message) > 0); {
		var response kmsg.SASLAuthenticateResponse
		request := &kmsg.SASLAuthenticateRequest{Version: 1, SASLAuthBytes: message}
		if err := c.RoundTrip(request, &response); err != nil {
			return err
		}
		switch message, err = nil, kerr.ErrorForCode(response.ErrorCode); {
		case err == nil && !done:
			done, message, err = session.Challenge(response.SASLAuthBytes)
		case err != nil && response.ErrorMessage != nil:
			err = errors.New(*response.ErrorMessage)
		}
	}
	if err != nil {
		return &RejectedError{Cause: err}
	}
	return nil
}
