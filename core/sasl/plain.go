package sasl

import (
	"crypto/hmac"
	"crypto/sha256"
	"fmt"
	"strings"

	"odradek/core/kafka"
)

// plain is PLAIN, with the passwords of its users. The one message is
//
//	[authorization id] NUL user NUL password
type plain map[string]string

// Step implements Exchange.
func (passwords plain) Step(message []byte, _ Store, _ kafka.Timestamp) Result {
	parts := strings.SplitN(string(message), "\x00", 4)
	if len(parts) != 3 {
		return fail(fmt.Sprintf("Invalid SASL/PLAIN response: expected 3 tokens, got %d", len(parts)),
			"the message is malformed")
	}
	actsFor, user, password := parts[0], parts[1], parts[2]
	want, known := passwords[user]
	// Hashes, so that the time does not depend on the password's length either.
	given, wanted := sha256.Sum256([]byte(password)), sha256.Sum256([]byte(want))
	const invalid = "Authentication failed: Invalid username or password"
	switch {
	case user == "":
		return fail("Authentication failed: username not specified", "no user is named")
	case password == "":
		return fail("Authentication failed: password not specified", "no password for %.64q", user)
	case !known:
		return fail(invalid, "there is no user %.64q", user)
	case !hmac.Equal(given[:], wanted[:]):
		return fail(invalid, "wrong password for %.64q", user)
	case actsFor != "" && actsFor != user:
		return otherIdentity(user)
	}
	return Result{Identity: &Identity{Principal: kafka.User(user)}}
}
