package sasl

import (
	"fmt"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/record"
)

// Exchange is the server's side of one login.
type Exchange interface {
	// Step takes the client's next message. It must not be called after a Result with an Identity or
	// a Failure. It may compute for milliseconds, and changes nothing but the Exchange.
	Step(message []byte, store Store, now kafka.Timestamp) Result
}

// Store has the credentials of SCRAM, as the metadata image does. Nil means that there is none.
type Store interface {
	Credential(user string, mechanism int8) *record.UserScramCredentialRecord
	Token(id string) *record.DelegationTokenRecord
}

// Result is the outcome of a step. With neither Identity nor Failure the exchange goes on.
type Result struct {
	// Reply goes to the client, unless there is a Failure.
	Reply    []byte
	Identity *Identity
	Failure  *Failure
}

// Failure is why a login was refused.
type Failure struct {
	// Message is for the client. It does not tell an unknown user from a wrong password.
	Message string
	// Cause is for the broker's log. What it quotes of the client is escaped and short.
	Cause string
}

func fail(message, cause string, args ...any) Result {
	return Result{Failure: &Failure{message, fmt.Sprintf(cause, args...)}}
}

// invalidCredentials is what clients of Kafka are told where there is no more to tell.
func invalidCredentials(mechanism string) string {
	return "Authentication failed during authentication due to invalid credentials with SASL" +
		" mechanism " + mechanism
}

// otherIdentity refuses a client that wants to act for somebody else.
func otherIdentity(user string) Result {
	return fail("Authentication failed: Client requested an authorization id that is different from"+
		" username", "user %.64q requested a different authorization ID", user)
}

// Identity is who has logged in, and by what.
type Identity struct {
	Principal kafka.Principal
	// Expires is when the credential ends, 0 if it does not.
	Expires kafka.Timestamp
	// TokenID names the delegation token that was used, if any.
	TokenID string
	// credential is the mechanism of the stored credential that was used, if any.
	credential SCRAM
}

// ValidUntil looks again at the credential that was used. ok is false if it was deleted; until is
// its end now, 0 if it has none. A password that was changed does not end a session.
func (i *Identity) ValidUntil(store Store) (until kafka.Timestamp, ok bool) {
	if i.TokenID != "" {
		token := store.Token(i.TokenID)
		if token == nil {
			return 0, false
		}
		return token.ExpirationTimestamp, true
	}
	return i.Expires,
		i.credential == 0 || store.Credential(i.Principal.Name, int8(i.credential)) != nil
}

// Server begins the exchanges of one listener.
type Server struct {
	Settings *config.SASL
	// Keys verify bearer tokens; without them all are refused.
	Keys KeySource
	// Node, if set, is a SCRAM user who needs no stored credential: nodes have to log in at the
	// listener for controllers before they have any metadata. A stored credential of that name is
	// accepted too, so that the password can change node by node.
	Node *config.Login
}

// Begin starts an exchange by one of the listener's mechanisms. The nonce must be unpredictable,
// printable and without commas.
func (s Server) Begin(mechanism, nonce string) Exchange {
	switch mechanism {
	case config.MechanismPlain:
		return plain{s.Settings.Passwords, s.Settings.Latin1Passwords}
	case config.MechanismOAuthBearer:
		return &bearer{settings: s.Settings.OAuth, keys: s.Keys}
	}
	return &scramExchange{server: s, mechanism: SCRAMOf(mechanism), nonce: nonce}
}

// Nonce makes a nonce of 128 bits.
func Nonce(random interface{ Uint64() uint64 }) string {
	return fmt.Sprintf("%016x%016x", random.Uint64(), random.Uint64())
}
