package model

import (
	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Exchange is a request and its answer. It is never changed.
type Exchange struct {
	Request kmsg.Request
	// Seen is the answer that came; nil if none did, or none is known yet.
	Seen kmsg.Response
	// Silent is set if the request has no answer, and another one that came shows that it was done.
	Silent bool
	// Overlapped is set for a Produce that has another one right behind it on its connection. The
	// broker may write that while this one waits for its transaction.
	Overlapped bool
	// Enters is set for the first half of a request without an answer: what it would write is in its
	// transaction, and not written.
	Enters bool
	// Only is the one group of which it counts what the answer says; "" if all do.
	Only string
	// Called is when the request was sent, Returned when the answer came, on a clock that does
	// not jump.
	Called, Returned kafka.Instant
	// WallFrom and WallUntil are what the broker's clock may have said meanwhile.
	WallFrom, WallUntil kafka.Timestamp
	// Aged is by how many milliseconds in all that clock had been set or gone forward: 0 if it was
	// never set back.
	Aged int64
	// ClientID and Host are how the broker knows the client.
	ClientID, Host string
}

// constant implements sharable.
func (*Exchange) constant() {}
