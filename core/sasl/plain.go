package sasl

import (
	"crypto/hmac"
	"crypto/sha256"
	"fmt"
	"strings"

	"odradek/core/kafka"
)

// plain implements PLAIN with a table of passwords. The only message is
//
//	[authorization id] NUL user NUL password
type plain struct{ passwords, latin1 map[string]string }

// Step implements Exchange.
func (p plain) Step(message []byte, _ Store, _ kafka.Timestamp) Result {
	parts := strings.SplitN(string(message), "\x00", 4)
	if len(parts) != 3 {
		return fail(fmt.Sprintf("Invalid SASL/PLAIN response: expected 3 tokens, got %d", len(parts)),
			"the message is malformed")
	}
	authzID, user, password := parts[0], parts[1], parts[2]
	known, right := checkPassword(p.passwords, user, password)
	knownLatin1, rightLatin1 := checkPassword(p.latin1, user, password)
	const invalid = "Authentication failed: Invalid username or password"
	switch {
	case user == "":
		return fail("Authentication failed: username not specified", "the user name is empty")
	case password == "":
		return fail("Authentication failed: password not specified", "no password for %.64q", user)
	case !known && !knownLatin1:
		return fail(invalid, "unknown user %.64q", user)
	case !right && !rightLatin1:
		return fail(invalid, "wrong password for %.64q", user)
	case authzID != "" && authzID != user:
		return otherIdentity(user)
	}
	return Result{Identity: &Identity{Principal: kafka.User(user)}}
}

// checkPassword compares hashes, so that its timing reveals neither the password nor its length.
func checkPassword(passwords map[string]string, user, password string) (known, right bool) {
	want, known := passwords[user]
	given, wanted := sha256.Sum256([]byte(password)), sha256.Sum256([]byte(want))
	return known, hmac.Equal(given[:], wanted[:]) && known
}
