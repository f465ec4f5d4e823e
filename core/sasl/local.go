package sasl

import "odradek/core/kafka"

// MechanismLocal authenticates a client in the node's own process. Its message is that of PLAIN,
// with LocalUser and a secret that never leaves the process. No listener advertises it.
const (
	MechanismLocal = "ODRADEK-LOCAL"
	LocalUser      = "node"
)

// Local starts an exchange of MechanismLocal, which yields the given principal.
func Local(secret string, principal kafka.Principal) Exchange {
	return local{plain{passwords: map[string]string{LocalUser: secret}}, principal}
}

type local struct {
	plain     plain
	principal kafka.Principal
}

// Step implements Exchange.
func (l local) Step(message []byte, store Store, now kafka.Timestamp) Result {
	result := l.plain.Step(message, store, now)
	if result.Identity != nil {
		result.Identity.Principal = l.principal
	}
	return result
}
