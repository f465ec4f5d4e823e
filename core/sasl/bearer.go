package sasl

import (
	"errors"
	"fmt"
	"math"
	"strings"
	"time"

	"odradek/core/kafka"
	"odradek/core/metadata/config"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"
)

const (
	// tokenBytesMax limits a bearer token, which is parsed before its signature can be verified.
	tokenBytesMax = 64 << 10
	// subjectBytesMax limits the user name, which appears in responses and records.
	subjectBytesMax = 4096
	// invalidToken is the status sent to a client whose token is rejected.
	invalidToken = `{"status":"invalid_token"}`
)

// bearer implements OAUTHBEARER. The client's message is
//
//	n,[a=user], ^A auth=Bearer TOKEN ^A [name=value ^A ...] ^A
//
// The server replies to an invalid token with an error status, and fails the authentication on the
// client's next message.
type bearer struct {
	settings *config.OAuth
	keys     KeySource
	// rejection is why the token was rejected, or "".
	rejection string
}

// Step implements Exchange.
func (x *bearer) Step(message []byte, _ Store, now kafka.Timestamp) Result {
	if x.rejection != "" {
		return fail(invalidToken, "%s", x.rejection)
	}
	authzID, pairs, ok := cutGS2Header(string(message))
	_, auth, _ := strings.Cut(pairs, "\x01auth=")
	auth, _, _ = strings.Cut(auth, "\x01")
	scheme, token, _ := strings.Cut(auth, " ")
	if !ok || !strings.EqualFold(scheme, "Bearer") || !strings.HasSuffix(pairs, "\x01\x01") {
		return fail(invalidCredentials(config.MechanismOAuthBearer), "the message is malformed")
	}
	identity, err := x.verify(strings.TrimSpace(token), now)
	if err != nil {
		x.rejection = fmt.Sprintf("the token was rejected: %.200q", err)
		return Result{Reply: []byte(invalidToken)}
	}
	if authzID != "" && authzID != identity.Principal.Name {
		return otherIdentity(identity.Principal.Name)
	}
	return Result{Identity: identity}
}

// verify checks a token's signature, then its claims.
func (x *bearer) verify(token string, now kafka.Timestamp) (*Identity, error) {
	var claims jwt.Claims
	var all map[string]any
	if err := x.signedClaims(token, &claims, &all); err != nil {
		return nil, err
	}
	s := x.settings
	user, _ := all[s.SubjectClaim].(string)
	if claims.Expiry == nil || claims.IssuedAt == nil || user == "" || len(user) > subjectBytesMax {
		return nil, fmt.Errorf("the claims exp, iat and %s are required", s.SubjectClaim)
	}
	expected := jwt.Expected{Issuer: s.Issuer, AnyAudience: s.Audiences,
		Time: time.UnixMilli(int64(now))}
	if err := claims.ValidateWithLeeway(expected, kafka.Milliseconds(s.ClockSkewMs)); err != nil {
		return nil, err
	}
	expires := kafka.Timestamp(min(int64(*claims.Expiry), math.MaxInt64/2000) * 1000)
	if expires <= now { // expired, but accepted due to clock skew: extend the expiry by the skew
		expires += kafka.Timestamp(s.ClockSkewMs)
	}
	return &Identity{Principal: kafka.User(user), Expires: expires}, nil
}

// signedClaims verifies a token's signature with the issuer's keys, and decodes its claims.
func (x *bearer) signedClaims(token string, into ...any) error {
	if len(token) > tokenBytesMax {
		return fmt.Errorf("token too large: %d bytes", len(token))
	}
	// Allow only public-key algorithms. With HMAC, any holder of the key set could sign tokens.
	parsed, err := jwt.ParseSigned(token, []jose.SignatureAlgorithm{jose.RS256, jose.RS384, jose.RS512,
		jose.PS256, jose.PS384, jose.PS512, jose.ES256, jose.ES384, jose.ES512, jose.EdDSA})
	if err != nil {
		return err
	}
	err = errors.New("no issuer key matches the token's key ID and algorithm")
	if x.keys == nil {
		return err
	}
	header := parsed.Headers[0]
	for _, key := range x.keys(x.settings.KeysURL, header.KeyID).withID(header.KeyID) {
		if key.Algorithm != "" && key.Algorithm != header.Algorithm {
			continue
		}
		if err = parsed.Claims(key.Key, into...); err == nil {
			break
		}
	}
	return err
}
