package session

import (
	"bytes"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/authorize"
	"odradek/core/acl"
	"odradek/core/assert"
	"odradek/core/coordinator"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/core/wire"
)

// Request is a decoded request with its caller and connection.
type Request struct {
	Header wire.RequestHeader
	Caller *kafka.Caller
	// Session is the connection. Changes to it affect later requests.
	Session *Session
	Body    kmsg.Request
	// source is nil if the request has no frame of its own.
	source *RawRequest
}

// Handler handles a request in its own task, on the connection's shard. A nil response closes the
// connection. A response may be encoded on a worker thread, so it must not refer to mutable state.
type Handler func(t *task.Task, q *Request) kmsg.Response

// unsupportedAPIVersions returns the version 0 response to an unsupported ApiVersions version. The
// client then retries with a supported one.
func unsupportedAPIVersions() kmsg.ApiVersionsResponse {
	response := kmsg.NewApiVersionsResponse()
	response.ErrorCode = int16(kafka.ErrUnsupportedVersion)
	api, _ := wire.Lookup(wire.KeyAPIVersions)
	response.ApiKeys = []kmsg.ApiVersionsResponseApiKey{
		{ApiKey: api.Key, MinVersion: api.Min, MaxVersion: api.Max}}
	return response
}

// handleAuthorized passes the authorized part of a request to its handler.
func (s *Server) handleAuthorized(t *task.Task, q *Request, handle Handler) kmsg.Response {
	if s.Node.Authorization == nil || q.Header.Key == wire.KeyMetadata { // it calls the guard
		return handle(t, q)
	}
	guard := s.access.Guard(q.Caller, q.Session.ControllerListener)
	guard.Task = t
	return guard.Respond(q.Body, func() kmsg.Response { return handle(t, q) })
}

// TopicFilter returns a filter for the topics that the caller may describe. Nil allows all.
func (q *Request) TopicFilter() coordinator.TopicFilter {
	s := q.Session.server
	if s.Node.Authorization == nil {
		return nil
	}
	return &authorize.TopicFilter{Authorizer: s.access.Authorizer(q.Session.ControllerListener),
		Subject: acl.NewSubject(q.Caller.Principal, q.Caller.Host)}
}

// BeginTask decodes a request and runs its handler in a new task.
func (s *Server) BeginTask(k Ticket, r RawRequest, handle Handler) {
	if r.unsupported {
		response := unsupportedAPIVersions()
		k.RespondKmsg(&response, 0, r.Header.CorrelationID)
		r.Frame.Release()
		return
	}
	assert.That(handle != nil, "every API that is served has a handler")
	key := r.Header.Key
	c := &call{ticket: k, raw: r, handle: handle}
	c.Request = Request{Header: r.Header, Caller: r.Caller, Session: k.Session, source: &c.raw}
	// Votes, heartbeats and their connection setup go first.
	urgent := k.Session.ControllerListener && key != wire.KeyEnvelope && !isReport(key)
	inline := urgent || len(r.Body) <= min(directRequestBytesMax, s.inlineRequestBytesMax)
	if inline && !c.accept(r.decode(s.ElementsMax(key))) {
		return
	}
	if urgent {
		s.World.Loop.SpawnUrgent(kmsg.NameForKey(key), c.run)
		return
	}
	s.World.Loop.SpawnIn(k.Session.classOf(shapeOf(key, len(r.Body))), kmsg.NameForKey(key), c.run)
}

// call is a request that runs in its own task. Body is nil until it has been decoded.
type call struct {
	Request
	ticket Ticket
	raw    RawRequest
	handle Handler
	// wasCheap is set if the connection's previous request of this shape was cheap.
	wasCheap bool
}

// accept sets the decoded body. If that is nil, it closes the connection and returns false.
func (c *call) accept(body kmsg.Request) bool {
	if body == nil {
		c.raw.Frame.Release()
		c.ticket.Disconnect()
		return false
	}
	c.Body = body
	c.Session.ExemptNode(&c.raw, isInterBroker(body))
	return true
}

// run serves the request, in its lane if it may be an expensive report, and records its cost.
func (c *call) run(t *task.Task) {
	shape, costs := shapeOf(c.Header.Key, len(c.raw.Body)), &c.Session.costs
	c.wasCheap = costs.of(shape) == cheap
	var responseBytes int64
	if isReport(shape.key) && !c.wasCheap {
		lane := c.Session.server.laneOf(laneKey{shape.key, t.Class()})
		generation := lane.enter(t)
		responseBytes = c.serve(t)
		lane.leave(generation, responseBytes)
	} else {
		responseBytes = c.serve(t)
	}
	costs.record(shape, t.Used()+c.Session.server.World.Loop.SinceLap(), responseBytes)
}

// serve calls the handler, and returns the size of the response that it has sent.
func (c *call) serve(t *task.Task) (responseBytes int64) {
	s := c.Session.server
	if c.Body == nil && !c.accept(c.decode(t)) {
		return 0
	}
	response := s.handleTimed(t, &c.Request, c.handle, c.raw.TimeQuota)
	// The body's byte fields point into the frame. If the task is cancelled in the handler, a worker
	// or another shard may still be reading them, so the frame then stays allocated.
	defer c.raw.Frame.Release()
	if s.Stopping {
		return 0 // the response may be incomplete, and the connection is about to close
	}
	if response == nil {
		c.ticket.Disconnect()
		return 0
	}
	return c.respond(t, response)
}

// ReleaseFrame returns the request's memory before the handler ends. The byte slices of the body
// are invalid afterwards.
func (q *Request) ReleaseFrame() {
	if q.source == nil {
		return
	}
	q.Header.ClientID = bytes.Clone(q.Header.ClientID)
	q.source.Header = q.Header
	q.source.Body = nil
	q.source.Frame.Release()
	q.source.Frame = env.NewFrame(nil, nil)
}

// Client returns the client ID and host in the form that coordinators use.
func (q *Request) Client() coordinator.Client {
	return coordinator.Client{ID: q.Caller.ClientID, Host: "/" + q.Caller.Host}
}

// Routes maps API keys to handlers.
type Routes map[int16]Handler

// Route registers handle for the API of its request type.
func Route[Q kmsg.Request](routes Routes, handle func(*task.Task, *Request, Q) kmsg.Response) {
	var body Q
	routes[body.Key()] = func(t *task.Task, q *Request) kmsg.Response {
		return handle(t, q, q.Body.(Q))
	}
}
