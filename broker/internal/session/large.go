package session

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/shard"
	"odradek/core/task"
	"odradek/core/wire"
)

// Larger requests are decoded, and larger reports encoded, on a worker thread.
const (
	inlineRequestBytesMax = 32 << 10
	inlineElementsMax     = 4096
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
	k.Session.server.quotas.OnWorker(t, r.TimeQuota, work)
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
	conn := k.Session.Conn
	if !c.isHuge(t, response) {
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

// isHuge reports whether a response takes too long to encode on the shard.
func (c *call) isHuge(t *task.Task, response kmsg.Response) bool {
	limit := c.Session.server.inlineElementsMax
	return c.mayBeHuge(t, response) && shard.Elements(response, limit) > limit
}

// mayBeHuge reports whether a response is worth measuring. Most are bounded by their requests.
func (c *call) mayBeHuge(t *task.Task, response kmsg.Response) bool {
	switch response.(type) {
	case *SharedResponse:
		return false
	case *kmsg.JoinGroupResponse, *kmsg.DescribeGroupsResponse:
		return true // the members' metadata takes no time to collect, however large it is
	}
	likelySmall := c.wasCheap && t.Used() < expensiveTimeMin
	return !likelySmall && (isReport(response.Key()) || response.Key() == wire.KeyCreateTopics)
}
