package sasl

import (
	"fmt"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/record"
)

// Exchange is the server side of one authentication.
type Exchange interface {
	// Step processes the client's next message. It must not be called after a Result with an Identity
	// or a Failure. It may take milliseconds of CPU time, and modifies only the Exchange and the
	// Acceptor.
	Step(message []byte, store Store, now kafka.Timestamp) Result
}

// Store looks up SCRAM credentials and tokens, and returns nil for unknown ones. The metadata image
// implements it.
type Store interface {
	Credential(user string, mechanism int8) *record.UserScramCredentialRecord
	Token(id string) *record.DelegationTokenRecord
}

// Result is the outcome of a step. The exchange continues unless Identity or Failure is set.
type Result struct {
	// Reply is sent to the client, unless Failure is set.
	Reply []byte
	// NoReply is set if the mechanism ends without a message from the server, not even an empty one.
	NoReply  bool
	Identity *Identity
	Failure  *Failure
}

// Failure describes a failed authentication.
type Failure struct {
	// Message is for the client. It does not distinguish an unknown user from a wrong password.
	Message string
	// Cause is for the broker's log. Client input in it is escaped and truncated.
	Cause string
	// Retriable is set if another attempt may succeed. Clients give up after a failed authentication,
	// so the connection must be closed without a response.
	Retriable bool
}

func fail(message, cause string, args ...any) Result {
	return Result{Failure: &Failure{Message: message, Cause: fmt.Sprintf(cause, args...)}}
}

// invalidCredentials returns Kafka's generic message for a failed authentication.
func invalidCredentials(mechanism string) string {
	return "Authentication failed during authentication due to invalid credentials with SASL" +
		" mechanism " + mechanism
}

// otherIdentity rejects a client whose authorization ID differs from its user name.
func otherIdentity(user string) Result {
	return fail("Authentication failed: Client requested an authorization id that is different from"+
		" username", "user %.64q requested a different authorization ID", user)
}

// Identity is an authenticated principal and the credential that it used.
type Identity struct {
	Principal kafka.Principal
	// Expires is when the credential expires, or 0 for never.
	Expires kafka.Timestamp
	// TokenID names the delegation token that was used, if any.
	TokenID string
	// credential is the SCRAM mechanism of the stored credential that the client used, or 0 if it used
	// none.
	credential SCRAM
}

// ValidUntil rechecks the credential that was used. It returns the current expiry time, or 0 for
// never; ok is false if the credential was deleted. A password change does not end a session.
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

// Server starts the exchanges of one listener.
type Server struct {
	Settings *config.SASL
	// Keys supplies the keys that verify bearer tokens. If it is nil, all tokens are rejected.
	Keys KeySource
	// Kerberos verifies Kerberos tickets. If it is nil, all tickets are rejected.
	Kerberos Acceptor
	// Node, if set, is the SCRAM login that nodes use at the controller listener. It needs no stored
	// credential, because nodes authenticate before they have any metadata. A stored credential for
	// the same user is also accepted, so that the password can be rotated node by node.
	Node *config.Login
}

// Begin starts an exchange with one of the listener's mechanisms. The nonce must be unpredictable,
// printable and without commas.
func (s Server) Begin(mechanism, nonce string) Exchange {
	switch mechanism {
	case config.MechanismPlain:
		return plain{s.Settings.Passwords, s.Settings.Latin1Passwords}
	case config.MechanismOAuthBearer:
		return &bearer{settings: s.Settings.OAuth, keys: s.Keys}
	case config.MechanismGSSAPI:
		return &gssapi{settings: s.Settings.Kerberos, acceptor: s.Kerberos}
	}
	return &scramExchange{server: s, mechanism: SCRAMOf(mechanism), nonce: nonce}
}

// Nonce returns a 128-bit nonce.
func Nonce(random interface{ Uint64() uint64 }) string {
	return fmt.Sprintf("%016x%016x", random.Uint64(), random.Uint64())
}
