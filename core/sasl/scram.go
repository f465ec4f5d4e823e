package sasl

import (
	"crypto/hmac"
	"crypto/subtle"
	"encoding/base64"
	"fmt"
	"slices"
	"strings"

	"odradek/core/kafka"
	"odradek/core/metadata/record"
)

// scramMessageBytesMax limits a client message, because the server retains the first message for
// the whole exchange.
const scramMessageBytesMax = 4096

// scramExchange is the server's side of SCRAM:
//
//	client  n,[a=user],n=user,r=CLIENT[,tokenauth=true]
//	server  r=CLIENTSERVER,s=salt,i=iterations
//	client  c=base64(n,[a=user],),r=CLIENTSERVER,p=proof
//	server  v=signature
type scramExchange struct {
	server    Server
	mechanism SCRAM
	// nonce is the server's nonce, and after the first step the combined nonce.
	nonce string
	// user is the user name, or the ID of a delegation token if byToken is set.
	user    string
	byToken bool
	// header is the GS2 header. authMessage is the first two messages, which the proof covers.
	header, authMessage string
	salt                []byte
	iterations          int32
}

// account holds a user's secrets: a stored credential, a password known to the server, or both.
type account struct {
	identity Identity
	stored   *record.UserScramCredentialRecord
	password string
}

// Step implements Exchange.
func (x *scramExchange) Step(message []byte, store Store, now kafka.Timestamp) Result {
	if len(message) > scramMessageBytesMax {
		return x.fail("message too large: %d bytes", len(message))
	}
	if x.authMessage == "" {
		return x.first(string(message), store, now)
	}
	return x.final(string(message), store, now)
}

func (x *scramExchange) first(message string, store Store, now kafka.Timestamp) Result {
	authzID, bare, ok := cutGS2Header(message)
	fields := strings.Split(bare, ",")
	if !ok || len(fields) < 2 || !strings.HasPrefix(fields[0], "n=") ||
		!strings.HasPrefix(fields[1], "r=") || fields[1] == "r=" {
		return x.fail("the first message is malformed")
	}
	x.header = message[:len(message)-len(bare)]
	x.user, x.byToken = unescapeName(fields[0][2:]), slices.Contains(fields[2:], "tokenauth=true")
	a, problem := x.lookUp(store, now)
	if problem != "" {
		return x.fail("%.64q: %s", x.user, problem)
	}
	if authzID != "" && authzID != x.user {
		return otherIdentity(x.user)
	}
	x.iterations = IterationsMin
	if x.salt = []byte(x.nonce); a.stored != nil {
		x.salt, x.iterations = a.stored.Salt, a.stored.Iterations
	}
	x.nonce = fields[1][2:] + x.nonce
	reply := fmt.Sprintf("r=%s,s=%s,i=%d", x.nonce, encode(x.salt), x.iterations)
	x.authMessage = bare + "," + reply
	return Result{Reply: []byte(reply)}
}

func (x *scramExchange) final(message string, store Store, now kafka.Timestamp) Result {
	withoutProof, encoded, _ := strings.Cut(message, ",p=")
	proof, err := base64.StdEncoding.DecodeString(encoded)
	fields := strings.Split(withoutProof, ",")
	// Compare only the suffix of the nonce: older versions of librdkafka repeat the client nonce in
	// front of the combined nonce.
	if err != nil || len(fields) < 2 || fields[0] != "c="+encode([]byte(x.header)) ||
		!strings.HasPrefix(fields[1], "r=") || !strings.HasSuffix(fields[1], x.nonce) {
		return x.fail("the final message is malformed or belongs to another exchange")
	}
	a, problem := x.lookUp(store, now) // the account may have changed since the first step
	if problem != "" {
		return x.fail("%.64q: %s", x.user, problem)
	}
	m, authMessage := x.mechanism, x.authMessage+","+withoutProof
	var credential *record.UserScramCredentialRecord
	if a.password != "" {
		salted := m.SaltPassword(a.password, x.salt, x.iterations)
		credential = m.Credential(x.user, salted, x.salt, x.iterations)
	}
	if !m.verifyProof(credential, authMessage, proof) {
		credential, a.identity.credential = a.stored, m
		if !m.verifyProof(credential, authMessage, proof) {
			return x.fail("wrong password for %.64q", x.user)
		}
	}
	return Result{Reply: []byte("v=" + encode(m.mac(credential.ServerKey, authMessage))),
		Identity: &a.identity}
}

// verifyProof checks a client's proof against a credential, which may be nil.
func (m SCRAM) verifyProof(c *record.UserScramCredentialRecord, authMessage string,
	proof []byte) bool {
	if c == nil {
		return false
	}
	clientKey := m.mac(c.StoredKey, authMessage)
	subtle.XORBytes(clientKey, clientKey, proof)
	return len(proof) == len(clientKey) && hmac.Equal(m.hash(clientKey), c.StoredKey)
}

// lookUp returns the user's account, or the reason why there is none.
func (x *scramExchange) lookUp(store Store, now kafka.Timestamp) (a account, problem string) {
	if x.byToken {
		secret, token := x.server.Settings.TokenSecret, store.Token(x.user)
		if secret == "" || token == nil {
			return a, "unknown delegation token"
		}
		if token.ExpirationTimestamp <= now {
			return a, "the delegation token has expired"
		}
		_, owner, _ := strings.Cut(token.Owner, ":")
		a.identity = Identity{Principal: kafka.User(owner), Expires: token.ExpirationTimestamp,
			TokenID: token.TokenID}
		a.password = encode(TokenHMAC(secret, token.TokenID))
		return a, ""
	}
	a.identity.Principal = kafka.User(x.user)
	if node := x.server.Node; node != nil && !node.External() && node.User == x.user {
		a.password = node.Password
	}
	if a.stored = store.Credential(x.user, int8(x.mechanism)); a.stored == nil && a.password == "" {
		// As in Apache Kafka, this fails a step before a wrong password, which reveals the user names.
		return a, "unknown user for this mechanism"
	}
	return a, ""
}

func (x *scramExchange) fail(cause string, args ...any) Result {
	return fail(invalidCredentials(x.mechanism.String()), cause, args...)
}

// cutGS2Header removes the prefix "n,[a=name]," from a message (RFC 5801). Channel binding is not
// supported, so a client that requires it is rejected.
func cutGS2Header(message string) (authzID, rest string, ok bool) {
	parts := strings.SplitN(message, ",", 3)
	if len(parts) < 3 || parts[0] != "n" && parts[0] != "y" {
		return "", "", false
	}
	authzID, named := strings.CutPrefix(parts[1], "a=")
	return unescapeName(authzID), parts[2], named || parts[1] == ""
}

func unescapeName(name string) string {
	return strings.ReplaceAll(strings.ReplaceAll(name, "=2C", ","), "=3D", "=")
}

func encode(bytes []byte) string { return base64.StdEncoding.EncodeToString(bytes) }
