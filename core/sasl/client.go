package sasl

import (
	"context" //tidy:allow banned-import the library requires a context, which is never waited on
	"errors"
	"fmt"

	"odradek/core/kafka"
	"odradek/core/metadata/config"

	"github.com/twmb/franz-go/pkg/kmsg"
	library "github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/oauth"
	plainclient "github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"
)

// ErrRefused is wrapped in the error that LogIn returns if the server rejects the credentials or
// the mechanism.
var ErrRefused = errors.New("authentication failed")

// Client is the client side of SASL authentication, for nodes and simulated clients.
type Client struct {
	// Login holds the credentials. For OAUTHBEARER the password is the bearer token.
	config.Login
	// ByToken is set if the user and password belong to a delegation token.
	ByToken bool
	Nonce   string
	// Ask sends a request over the connection and returns its response.
	Ask func(kmsg.Request) (kmsg.Response, error)
}

// LogIn authenticates with SaslHandshake and SaslAuthenticate. It returns the session lifetime in
// milliseconds, or 0 for no limit.
func (c Client) LogIn() (sessionMs int64, err error) {
	response, err := c.Ask(&kmsg.SASLHandshakeRequest{Version: 1, Mechanism: c.Mechanism})
	if err != nil {
		return 0, err
	}
	if r := response.(*kmsg.SASLHandshakeResponse); r.ErrorCode != 0 {
		return 0, fmt.Errorf("%w: %w: the listener supports the mechanisms %q", ErrRefused,
			kafka.ErrorCode(r.ErrorCode), r.SupportedMechanisms)
	}
	session, message, err := c.mechanism().Authenticate(context.Background(), "")
	for done := false; !done && err == nil; {
		response, err = c.Ask(&kmsg.SASLAuthenticateRequest{Version: 2, SASLAuthBytes: message})
		if err != nil {
			return 0, err
		}
		r := response.(*kmsg.SASLAuthenticateResponse)
		if r.ErrorCode != 0 || string(r.SASLAuthBytes) == invalidToken {
			return 0, fmt.Errorf("%w: user %q, mechanism %s", ErrRefused, c.User, c.Mechanism)
		}
		sessionMs = r.SessionLifetimeMillis
		done, message, err = session.Challenge(r.SASLAuthBytes)
	}
	return sessionMs, err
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
