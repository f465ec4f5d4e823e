package session

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/wire"
)

// SharedResponse is a response whose end is already encoded, in the request's version and in chunks
// that never change, so that other responses may share them.
type SharedResponse struct {
	// Response supplies the beginning, which has the throttle time.
	kmsg.Response
	// Tail replaces the last ReplacedBytes of the encoded Response.
	Tail          [][]byte
	ReplacedBytes int

	errors []errorCount
}

type errorCount struct {
	code  kafka.ErrorCode
	count int
}

// AddErrors records error codes in Tail for the request metrics.
func (r *SharedResponse) AddErrors(code kafka.ErrorCode, count int) {
	for i := range r.errors {
		if r.errors[i].code == code {
			r.errors[i].count += count
			return
		}
	}
	r.errors = append(r.errors, errorCount{code, count})
}

// AppendTo implements kmsg.Response.
func (r *SharedResponse) AppendTo(dst []byte) []byte {
	dst = r.Response.AppendTo(dst)
	if dst == nil {
		return nil
	}
	dst = dst[:len(dst)-r.ReplacedBytes]
	for _, chunk := range r.Tail {
		dst = append(dst, chunk...)
	}
	return dst
}

// respondShared sends a response without copying its shared chunks.
func (k Ticket) respondShared(r *SharedResponse, version int16, correlationID int32) {
	if counters := k.Session.server.Counters; counters != nil {
		for _, e := range r.errors {
			counters.Requests.Of(r.Key()).AddErrors(e.code, int64(e.count))
		}
	}
	k.Session.setThrottle(r.Response)
	head := wire.AppendKmsgResponse(nil, r.Response, version, correlationID)
	if head == nil {
		k.Disconnect()
		return
	}
	head = head[:len(head)-r.ReplacedBytes]
	tailBytes := int64(0)
	for _, chunk := range r.Tail {
		tailBytes += int64(len(chunk))
	}
	wire.EndFrame(head, 0, tailBytes)
	k.respondImmutable(head, r.Tail)
}

// respondImmutable is like Respond for bytes that never change, which it need not copy.
func (k Ticket) respondImmutable(head []byte, tail [][]byte) {
	s := k.Session
	conn, canShare := s.Conn.(interface{ SendShared([]byte) })
	//sim:unreached simulated connections copy
	if canShare && !s.Closed && k.number == s.first && !wire.TooLong(head) {
		conn.SendShared(head)
		for _, chunk := range tail {
			conn.SendShared(chunk)
		}
		k.SkipResponse() // it has been sent
		return
	}
	chunks := []env.Chunk{{Bytes: head}}
	for _, chunk := range tail {
		chunks = append(chunks, env.Chunk{Bytes: chunk})
	}
	k.Respond(chunks)
}
