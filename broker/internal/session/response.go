package session

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/wire"
)

// scratchBytesMax is the largest response buffer a shard keeps: one for a
// metadata answer about ten thousand partitions.
const scratchBytesMax = 1 << 20

// RespondScratch gives a request the response that scratch holds.
func (s *Server) RespondScratch(k Ticket) {
	s.chunk[0].Bytes = s.Scratch
	k.Respond(s.chunk[:1])
	s.TrimScratch()
}

func (s *Server) TrimScratch() {
	if cap(s.Scratch) > scratchBytesMax {
		s.Scratch = nil
	}
}

// RespondKmsg encodes a response and answers with it.
func (k Ticket) RespondKmsg(response kmsg.Response, version int16, correlationID int32) {
	s := k.Session.server
	if s.Counters != nil {
		s.Counters.Requests.CountErrors(response)
	}
	k.Session.setThrottle(response)
	s.Scratch = wire.AppendKmsgResponse(s.Scratch[:0], response, version, correlationID)
	s.RespondScratch(k)
}

// NotHosted is Kafka's sentence for UNKNOWN_TOPIC_OR_PARTITION.
const NotHosted = "This server does not host this topic-partition."
