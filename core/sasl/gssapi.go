package sasl

import (
	"errors"
	"strings"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
)

// Acceptor verifies Kerberos tickets for all listeners of a node.
type Acceptor interface {
	// Accept verifies a client's first token, and remembers it to detect a replay. Its error is for
	// the log. It is called on worker threads, and may read a keytab but never contacts a KDC.
	Accept(listener *config.Kerberos, token []byte, now kafka.Timestamp) (*Ticket, error)
}

// ErrRetriable is wrapped by an error of Accept if the client may succeed with a new token.
var ErrRetriable = errors.New("the client may retry")

// Ticket is the outcome of verifying a Kerberos ticket.
type Ticket struct {
	// Components and Realm are the client's principal.
	Components []string
	Realm      string
	// DefaultRealm is the realm that the rule DEFAULT maps.
	DefaultRealm string
	// Reply proves the server's identity. It is nil unless the client requested mutual authentication.
	Reply   []byte
	Context SecurityContext
}

// SecurityContext protects the integrity of one message in each direction.
type SecurityContext interface {
	Wrap(payload []byte) (token []byte, err error)
	Unwrap(token []byte) (payload []byte, err error)
}

// noSecurityLayer is the only security layer that Kafka's protocol has. TLS protects connections.
const noSecurityLayer = 1

// gssapi implements GSSAPI. The second and third message occur only with mutual authentication.
//
//	client: AP-REQ
//	server: AP-REP
//	client: (empty)
//	server: wrap(offered layers (1 byte) | maximum message size (3 bytes))
//	client: wrap(chosen layer (1 byte) | maximum message size (3 bytes) | authorization ID)
//
// As in Kafka, the authorization ID is ignored, because clients fill it with various defaults, and
// the session outlives the ticket.
type gssapi struct {
	settings *config.Kerberos
	acceptor Acceptor
	// context and user are set by the first step.
	context SecurityContext
	user    string
	// offered is set once the security layers have been sent.
	offered bool
}

// Step implements Exchange.
func (x *gssapi) Step(message []byte, _ Store, now kafka.Timestamp) Result {
	switch {
	case x.context == nil:
		return x.accept(message, now)
	case !x.offered && len(message) > 0:
		return x.reject("user %.64q sent data instead of acknowledging the AP-REP", x.user)
	case !x.offered:
		return x.offer()
	}
	choice, err := x.context.Unwrap(message)
	if err != nil {
		return x.reject("user %.64q: %v", x.user, err)
	}
	if len(choice) < 4 || choice[0]&noSecurityLayer == 0 {
		return x.reject("user %.64q requires a SASL security layer; use SASL_SSL instead", x.user)
	}
	return Result{Identity: &Identity{Principal: kafka.User(x.user)}, NoReply: true}
}

func (x *gssapi) accept(token []byte, now kafka.Timestamp) Result {
	if x.acceptor == nil || x.settings == nil {
		return x.reject("this node has no Kerberos keys")
	}
	ticket, err := x.acceptor.Accept(x.settings, token, now)
	if err != nil {
		result := x.reject("%v", err)
		result.Failure.Retriable = errors.Is(err, ErrRetriable)
		return result
	}
	x.user, err = x.settings.Rules.Name(ticket.Components, ticket.Realm, ticket.DefaultRealm)
	if err != nil {
		return x.reject("principal %.200q has no user name: %v",
			strings.Join(ticket.Components, "/")+"@"+ticket.Realm, err)
	}
	if x.context = ticket.Context; ticket.Reply != nil {
		return Result{Reply: ticket.Reply}
	}
	return x.offer()
}

func (x *gssapi) offer() Result {
	token, err := x.context.Wrap([]byte{noSecurityLayer, 0, 0, 0})
	if err != nil {
		return x.reject("user %.64q: %v", x.user, err)
	}
	x.offered = true
	return Result{Reply: token}
}

func (x *gssapi) reject(cause string, args ...any) Result {
	return fail(invalidCredentials(config.MechanismGSSAPI), cause, args...)
}
