package session

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/wire"
)

// scratchBytesMax is the largest response buffer that a shard retains. It fits a Metadata response
// for about 10,000 partitions.
const scratchBytesMax = 1 << 20

// RespondScratch sends the contents of Scratch as the response to a request.
func (s *Server) RespondScratch(k Ticket) {
	s.chunk[0].Bytes = s.Scratch
	k.Respond(s.chunk[:1])
	s.TrimScratch()
}

// TrimScratch releases Scratch if it has grown too large to retain.
func (s *Server) TrimScratch() {
	if cap(s.Scratch) > scratchBytesMax {
		s.Scratch = nil
	}
}

// RespondKmsg encodes and sends a response.
func (k Ticket) RespondKmsg(response kmsg.Response, version int16, correlationID int32) {
	if shared, ok := response.(*SharedResponse); ok {
		k.respondShared(shared, version, correlationID)
		return
	}
	s := k.Session.server
	k.prepare(response)
	s.Scratch = wire.AppendKmsgResponse(s.Scratch[:0], response, version, correlationID)
	if s.Scratch == nil {
		k.rejectLongString(response)
		return
	}
	s.RespondScratch(k)
}

// prepare counts a response's errors and sets its throttle time.
func (k Ticket) prepare(response kmsg.Response) {
	if counters := k.Session.server.Counters; counters != nil {
		counters.Requests.CountErrors(response)
	}
	k.Session.setThrottle(response)
}

// rejectLongString ends a request whose response cannot be encoded.
func (k Ticket) rejectLongString(response kmsg.Response) {
	s := k.Session.server
	s.World.Log.Warn("closing a connection: a string in the response exceeds 32,767 bytes",
		"request", kmsg.NameForKey(response.Key()), "client_id", k.Session.Caller.ClientID)
	k.Disconnect()
}

// NotHosted is Kafka's message for UNKNOWN_TOPIC_OR_PARTITION.
const NotHosted = "This server does not host this topic-partition."
