package model

import (
	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Exchange is a request and its response. It is immutable.
type Exchange struct {
	Request kmsg.Request
	// Seen is the observed response, or nil if none has arrived.
	Seen kmsg.Response
	// Silent is set if the request expects no response (acks=0), and the response to a later request
	// proves that it was processed.
	Silent bool
	// Overlapped is set for a Produce that has another Produce pipelined after it. The broker may
	// append the second while the first waits for its transaction verification.
	Overlapped bool
	// Enters is set to apply only the first step of an unanswered transactional write: its partitions
	// are added to the transaction, but nothing is written.
	Enters bool
	// Only restricts checking of the response to one group. If empty, all groups are checked.
	Only string
	// Called and Returned are the monotonic times at which the request was sent and the response
	// arrived.
	Called, Returned kafka.Instant
	// WallFrom and WallUntil bound the broker's wall clock during the request.
	WallFrom, WallUntil kafka.Timestamp
	// Aged is the total distance that the broker's wall clock has moved forward so far, in
	// milliseconds, including jumps. It can exceed the net change if the clock was set back. It is 0
	// if the caller does not track it.
	Aged int64
	// ClientID and Host identify the client as the broker sees it.
	ClientID, Host string
}

// constant implements sharable.
func (*Exchange) constant() {}
