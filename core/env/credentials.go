package env

import (
	"odradek/core/kafka"
	"odradek/core/task"
)

// Credentials supplies the Kerberos tickets and bearer tokens with which this node authenticates to
// other nodes. They come from a KDC or an identity provider, which may be slow or down. An
// implementation caches them, renews them before they expire, and logs its failures.
type Credentials interface {
	// Begin starts an authentication to the named listener of the node at an address. It waits for the
	// outside service only if no unexpired credential is cached.
	//
	// At the deadline it returns an error that wraps task.ErrDeadline, but the request to the service
	// continues. Repeated calls therefore succeed even if the service is slower than each deadline.
	Begin(t *task.Task, listener string, to Address, deadline kafka.Instant) (Authentication, error)
}

// Authentication is the client side of one SASL exchange. Its functions do not block.
type Authentication struct {
	// First is the client's first message. It must be sent promptly and at most once.
	First []byte
	// Challenge processes a message of the server. A reply that is not empty must be sent even if done
	// is set.
	Challenge func(message []byte) (done bool, reply []byte, err error)
	// Rejected reports that the server rejected the credential, so that it is replaced early.
	Rejected func()
}
