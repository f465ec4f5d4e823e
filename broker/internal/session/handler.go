package session

import (
	"bytes"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/authorize"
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
}

// Handler handles a request in its own task, on the connection's shard. A nil response closes the
// connection.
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
	if s.Node.Authorization == nil {
		return handle(t, q)
	}
	guard := s.access.Guard(q.Caller, q.Session.ControllerListener)
	return guard.Answer(q.Body, func() kmsg.Response { return handle(t, q) })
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
	if r.Header.Key == wire.KeyJoinGroup || r.Header.Key == wire.KeySyncGroup {
		r.detach()
	}
	body, err := wire.ParseKmsgWithin(r.Header.Key, r.Header.Version, r.Body,
		s.ElementsMax(r.Header.Key))
	if err != nil {
		r.Frame.Release()
		k.Disconnect()
		return
	}
	assert.That(handle != nil, "every API that is served has a handler")
	k.Session.ExemptNode(&r, isInterBroker(body))
	q := &Request{r.Header, r.Caller, k.Session, body}
	spawn := s.World.Loop.Spawn
	if k.Session.ControllerListener && r.Header.Key != wire.KeyEnvelope {
		spawn = s.World.Loop.SpawnUrgent // prioritize votes, heartbeats and their connection setup
	}
	spawn(kmsg.NameForKey(r.Header.Key), func(t *task.Task) {
		defer r.Frame.Release()
		response := s.handleTimed(t, q, handle, r.TimeQuota)
		if s.Stopping {
			return // the response may be incomplete, and the connection is about to close
		}
		if response == nil {
			k.Disconnect()
			return
		}
		k.RespondKmsg(response, r.Header.Version, r.Header.CorrelationID)
	})
}

// detach copies a request out of the shard's limited request memory. A JoinGroup or SyncGroup may
// wait minutes for other group members, and must not hold the memory that those members' requests
// need. The copies are bounded, because a connection has at most one such request in flight.
func (r *RawRequest) detach() {
	payload := bytes.Clone(r.Frame.Payload)
	r.Header.ClientID = bytes.Clone(r.Header.ClientID)
	r.Body = payload[len(payload)-len(r.Body):]
	r.Frame.Release()
	r.Frame = env.NewFrame(payload, nil)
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
