package saslcheck

import (
	"encoding/base64"
	"encoding/json"
	"strings"

	"github.com/twmb/franz-go/pkg/sasl"

	"odradek/client/clientconfig"
)

const (
	// Bearer is the mechanism of tokens.
	Bearer       = "OAUTHBEARER"
	userBytesMax = 1024
)

// PasswordMechanisms are the supported mechanisms other than Bearer, in order of preference.
var PasswordMechanisms = []string{"SCRAM-SHA-256", "SCRAM-SHA-512", "PLAIN"}

// Mechanism returns the SASL client for untrusted credentials, or false if they are malformed.
func Mechanism(given clientconfig.Credentials) (sasl.Mechanism, bool) {
	mechanism, err := given.SASL()
	// PLAIN and OAUTHBEARER separate the fields of their messages with these bytes.
	return mechanism, err == nil && given.Password != "" && len(given.User) <= userBytesMax &&
		!strings.ContainsAny(given.User+given.Password, "\x00\x01")
}

// TokenSubject returns a display name for a bearer token. The broker determines the principal.
func TokenSubject(token string) string {
	var claims struct{ Sub string }
	if parts := strings.Split(token, "."); len(parts) == 3 {
		payload, err := base64.RawURLEncoding.DecodeString(parts[1])
		if err == nil && json.Unmarshal(payload, &claims) == nil && claims.Sub != "" &&
			len(claims.Sub) <= userBytesMax {
			return claims.Sub
		}
	}
	return "token user"
}
