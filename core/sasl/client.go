package sasl

import (
	"context" //tidy:allow banned-import the library requires a context, which is never waited on
	"errors"
	"fmt"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/config"

	"github.com/twmb/franz-go/pkg/kmsg"
	library "github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/oauth"
	plainclient "github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"
)

// ErrRejected is wrapped in the error that Authenticator returns if the server rejects the
// credentials or the mechanism.
var ErrRejected = errors.New("authentication failed")

// acknowledgeRejection is the client's reply to an OAUTHBEARER error status (RFC 7628).
const acknowledgeRejection = "\x01"

// Client is the client side of SASL authentication, for nodes and simulated clients.
type Client struct {
	// Login holds the credentials. For OAUTHBEARER the password is the bearer token.
	config.Login
	// ByToken is set if the user and password belong to a delegation token.
	ByToken bool
	Nonce   string
	// Begun, if set, is an exchange with a ticket or token, and replaces the user and password.
	Begun *env.Authentication
	// Request sends a request over the connection and returns its response.
	Request func(kmsg.Request) (kmsg.Response, error)
}

// Authenticate authenticates with SaslHandshake and SaslAuthenticate. It returns the session
// lifetime in milliseconds, or 0 for no limit.
func (c Client) Authenticate() (sessionMs int64, err error) {
	response, err := c.Request(&kmsg.SASLHandshakeRequest{Version: 1, Mechanism: c.Mechanism})
	if err != nil {
		return 0, err
	}
	if r := response.(*kmsg.SASLHandshakeResponse); r.ErrorCode != 0 {
		return 0, fmt.Errorf("%w: %w: the listener supports the mechanisms %q", ErrRejected,
			kafka.ErrorCode(r.ErrorCode), r.SupportedMechanisms)
	}
	if c.Begun != nil {
		return c.complete()
	}
	session, message, err := c.mechanism().Authenticate(context.Background(), "")
	for done := false; !done && err == nil; {
		response, err = c.Request(&kmsg.SASLAuthenticateRequest{Version: 2, SASLAuthBytes: message})
		if err != nil {
			return 0, err
		}
		r := response.(*kmsg.SASLAuthenticateResponse)
		if r.ErrorCode != 0 || string(r.SASLAuthBytes) == invalidToken {
			return 0, fmt.Errorf("%w: user %q, mechanism %s", ErrRejected, c.User, c.Mechanism)
		}
		sessionMs = r.SessionLifetimeMillis
		done, message, err = session.Challenge(r.SASLAuthBytes)
	}
	return sessionMs, err
}

// complete sends the messages of c.Begun.
func (c Client) complete() (sessionMs int64, err error) {
	for done, message := false, c.Begun.First; !done || len(message) > 0; {
		response, err := c.Request(&kmsg.SASLAuthenticateRequest{Version: 2, SASLAuthBytes: message})
		if err != nil {
			return 0, err
		}
		r := response.(*kmsg.SASLAuthenticateResponse)
		sessionMs = r.SessionLifetimeMillis
		switch {
		case r.ErrorCode != 0:
			c.Begun.Rejected()
			return 0, fmt.Errorf("%w: mechanism %s: the other node's log has the cause", ErrRejected,
				c.Mechanism)
		case done:
			return sessionMs, nil
		case c.Mechanism == config.MechanismOAuthBearer && len(r.SASLAuthBytes) > 0:
			if string(message) == acknowledgeRejection {
				return 0, errors.New("the server did not end a failed authentication")
			}
			message = []byte(acknowledgeRejection)
		default:
			if done, message, err = c.Begun.Challenge(r.SASLAuthBytes); err != nil {
				return 0, fmt.Errorf("authenticate the other node with %s: %w", c.Mechanism, err)
			}
		}
	}
	return sessionMs, nil
}

func (c Client) mechanism() library.Mechanism {
	auth := scram.Auth{User: c.User, Pass: c.Password, Nonce: []byte(c.Nonce), IsToken: c.ByToken}
	switch c.Mechanism {
	case config.MechanismSCRAM256:
		return auth.AsSha256Mechanism()
	case config.MechanismSCRAM512:
		return auth.AsSha512Mechanism()
	case config.MechanismOAuthBearer:
		return oauth.Auth{Token: c.Password}.AsMechanism()
	}
	return plainclient.Auth{User: c.User, Pass: c.Password}.AsMechanism()
}
