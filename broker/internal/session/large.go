package session

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/shard"
	"odradek/core/task"
	"odradek/core/wire"
)

// Larger requests are decoded, and larger reports encoded, on a worker thread.
const (
	inlineRequestBytesMax = 32 << 10
	inlineElementsMax     = 4096
	inlineMemberBytesMax  = 256 << 10
)

// directRequestBytesMax is the largest request that is decoded as it is received. Connections are
// served in order, whereas tasks give each application its share of the time.
const directRequestBytesMax = 512

// IsLarge reports whether a request must be decoded on a worker thread.
func (k Ticket) IsLarge(r *RawRequest) bool {
	return len(r.Body) > k.Session.server.inlineRequestBytesMax
}

// OnWorker runs work on a worker thread, and charges its time to a request. If the task is
// cancelled, the worker may still be reading the frame, so the frame must not be released.
func (k Ticket) OnWorker(t *task.Task, r *RawRequest, work func()) {
	k.Session.server.quotas.Beside(t, r.TimeQuota, work)
}

// decode decodes the request in its task. It returns nil if the request is malformed.
func (c *call) decode(t *task.Task) (body kmsg.Request) {
	s := c.Session.server
	elements := s.ElementsMax(c.Header.Key)
	work := func() { body = c.raw.decode(elements) }
	if c.ticket.IsLarge(&c.raw) {
		c.ticket.OnWorker(t, &c.raw, work)
	} else {
		s.quotas.Timed(c.raw.TimeQuota, work)
	}
	return body
}

// decode returns nil if the request is malformed or has too many elements.
func (r *RawRequest) decode(elementsMax int) kmsg.Request {
	body, err := wire.ParseKmsgWithin(r.Header.Key, r.Header.Version, r.Body, elementsMax)
	if err != nil {
		return nil
	}
	return body
}

// respond sends the response, and returns the number of bytes that it has queued.
func (c *call) respond(t *task.Task, response kmsg.Response) int64 {
	k, h := c.ticket, &c.Header
	s, conn := k.Session.server, k.Session.Conn
	likelySmall := c.wasCheap && t.Used() < expensiveTimeMin
	if memberBytes(response) <= inlineMemberBytesMax && (likelySmall || !s.isHuge(response)) {
		before := conn.Unsent()
		k.RespondKmsg(response, h.Version, h.CorrelationID)
		return conn.Unsent() - before
	}
	return k.RespondLarge(t, &c.raw, response)
}

// RespondLarge is like RespondKmsg, but encodes on a worker thread. It returns the response's size.
func (k Ticket) RespondLarge(t *task.Task, r *RawRequest, response kmsg.Response) int64 {
	k.prepare(response)
	var frame []byte
	k.OnWorker(t, r, func() { frame = shard.EncodeLarge(response, &r.Header) })
	if frame == nil {
		k.rejectLongString(response)
		return 0
	}
	k.respondImmutable(frame, nil)
	return int64(len(frame))
}

// isHuge reports whether a response takes too long to encode on the shard. Responses other than
// reports, and the settings of new topics, are bounded by the size of their requests.
func (s *Server) isHuge(response kmsg.Response) bool {
	_, encoded := response.(*SharedResponse)
	unbounded := isReport(response.Key()) || response.Key() == wire.KeyCreateTopics
	return !encoded && unbounded &&
		shard.Elements(response, s.inlineElementsMax) > s.inlineElementsMax
}

// memberBytes estimates the size of the classic group members in a response. They are few elements,
// but each can list thousands of topics.
func memberBytes(response kmsg.Response) (size int) {
	const otherFieldsBytes = 256
	switch r := response.(type) {
	case *kmsg.JoinGroupResponse:
		for _, m := range r.Members {
			size += otherFieldsBytes + len(m.ProtocolMetadata)
		}
	case *kmsg.DescribeGroupsResponse:
		for _, g := range r.Groups {
			for _, m := range g.Members {
				size += otherFieldsBytes + len(m.ProtocolMetadata) + len(m.MemberAssignment)
			}
		}
	}
	return size
}
