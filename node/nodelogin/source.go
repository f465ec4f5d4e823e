package nodelogin

import (
	"context"

	"github.com/twmb/franz-go/pkg/sasl"

	"odradek/client/clientconfig"
	"odradek/core/metadata/config"
	"odradek/netio/kerberos"
)

// source caches the credentials from one outside service.
type source interface {
	// Mechanism returns a client whose Authenticate may wait for the service.
	Mechanism() sasl.Mechanism
	// Renew keeps the credentials fresh until ctx is done, and reports its failures.
	Renew(ctx context.Context, report func(error))
	// Rejected replaces the credential for an address early, if the service is available.
	Rejected(address string)
}

// newSource returns the source for an external login. It does not use the network.
func newSource(login *config.Login) (source, error) {
	if login.Kerberos != nil {
		return kerberos.NewClient(*login.Kerberos)
	}
	return newTokenSource(*login.OAuth)
}

// Mechanism returns a mechanism with which a Kafka client authenticates as the node. It obtains
// tickets and tokens on demand.
func Mechanism(login *config.Login) (sasl.Mechanism, error) {
	if !login.External() {
		return clientconfig.Credentials{Mechanism: login.Mechanism, User: login.User,
			Password: login.Password}.SASL()
	}
	s, err := newSource(login)
	if err != nil {
		return nil, err
	}
	return s.Mechanism(), nil
}
