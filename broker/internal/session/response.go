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
	s := k.Session.server
	if s.Counters != nil {
		s.Counters.Requests.CountErrors(response)
	}
	k.Session.setThrottle(response)
	s.Scratch = wire.AppendKmsgResponse(s.Scratch[:0], response, version, correlationID)
	if s.Scratch == nil {
		s.World.Log.Warn("closing a connection: a string in the response exceeds 32,767 bytes",
			"request", kmsg.NameForKey(response.Key()), "client_id", k.Session.Caller.ClientID)
		k.Disconnect()
		return
	}
	s.RespondScratch(k)
}

// NotHosted is Kafka's message for UNKNOWN_TOPIC_OR_PARTITION.
const NotHosted = "This server does not host this topic-partition."
