package session

import (
	"errors"
	"strings"

	"odradek/core/assert"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/quota"
	"odradek/core/wire"
)

// acceptor receives the connections and frames of one listener. It implements env.ConnHandler.
type acceptor struct {
	// subjects is set for an SSL listener.
	subjects *subjectMapper

	server   *Server
	listener string
	// controller is set for the controller listener, which serves before the node is ready.
	controller bool
	// sasl is nil if the listener does not use SASL.
	sasl *config.SASL
	// encrypted is set if the listener uses TLS.
	encrypted bool
}

// Opened implements env.ConnHandler.
func (a *acceptor) Opened(c env.Conn) {
	principal, ok := a.principalOf(c)
	if !ok { //sim:unreached the simulator has no TLS
		c.Close()
		return
	}
	s := &Session{server: a.server, Conn: c, lastActive: a.server.World.Loop.Now(),
		ControllerListener: a.controller,
		Broker:             kafka.NoBroker,
		encrypted:          a.encrypted,
		Caller: &kafka.Caller{Principal: principal, Host: hostOf(c.Remote()),
			Listener: a.listener}}
	if a.sasl != nil {
		s.requireAuthentication(a.sasl)
	}
	if a.controller {
		s.prioritize()
	}
	c.Attach(s)
	a.server.sessions.add(s)
	if a.sasl == nil {
		s.countMemory()
	}
	s.limitConnectionRate()
	if a.server.Counters != nil {
		a.server.Counters.Opened[a.listener]++
	}
	if !a.server.Serving && !a.controller {
		a.server.early = append(a.server.early, s)
		s.updatePause()
	}
}

// Closed implements env.ConnHandler.
func (a *acceptor) Closed(c env.Conn, _ error) {
	if s, ok := c.Attached().(*Session); ok {
		a.server.sessions.remove(s)
		s.close()
		if s.Broker != kafka.NoBroker {
			a.server.dispatcher.Disconnected(s.Broker)
		}
	}
}

// Received implements env.ConnHandler. It is the entry point of every request.
func (a *acceptor) Received(c env.Conn, frame *env.Frame) {
	s := c.Attached().(*Session)
	assert.That(!s.Closed && !s.closing, "a closing connection is paused")
	s.lastActive = a.server.World.Loop.Now()
	s.receive(frame)
}

// RawRequest is a request with only its header decoded.
type RawRequest struct {
	Header wire.RequestHeader
	Caller *kafka.Caller
	Body   []byte
	Frame  *env.Frame
	// unsupported marks an ApiVersions request of an unknown version.
	unsupported bool
	// TimeQuota is the quota that the request's time is charged to, or nil.
	TimeQuota *quota.Limit
}

func (s *Session) receive(frame *env.Frame) {
	if s.auth != nil && s.auth.state == exchangingRaw {
		s.receiveRawToken(frame)
		return
	}
	request := &s.server.received
	*request = RawRequest{Frame: frame}
	var err error
	request.Header, request.Body, err = wire.ParseRequestHeader(frame.Payload)
	header := &request.Header
	if errors.Is(err, wire.ErrUnsupportedVersion) && header.Key == wire.KeyAPIVersions {
		request.unsupported, err = true, nil
	}
	if err != nil || s.auth != nil && !s.admits(header.Key) {
		// The request is malformed or not allowed yet. Disconnect, as Kafka does, because the client
		// could not parse an error response.
		frame.Release()
		s.newTicket().Disconnect()
		return
	}
	request.Caller = s.callerOf(header)
	s.noteRequest(header.Key, len(frame.Payload))
	if s.mayBegin(header.Key) {
		s.begin(request)
		return
	}
	if s.idle() && !s.holding {
		s.exclusive = true
		s.updatePause()
		s.begin(request)
		return
	}
	assert.That(!s.holding, "a connection that holds a request is paused")
	s.held, s.holding = *request, true
	s.updatePause()
	if s.IsWoken() {
		s.expireLongPoll()
	}
}

// IsWoken reports whether a follower wants its waiting fetch to return now. It signals this by
// sending an ApiVersions request after the fetch; see peer.Peer.Wake.
func (s *Session) IsWoken() bool {
	return s.Follower && s.holding && s.held.Header.Key == wire.KeyAPIVersions
}

// callerOf returns the caller of a request. It allocates only when the client ID changes.
func (s *Session) callerOf(header *wire.RequestHeader) *kafka.Caller {
	if s.Caller.ClientID != string(header.ClientID) {
		renamed := *s.Caller // in-flight requests may still use the old value
		renamed.ClientID = string(header.ClientID)
		s.Caller = &renamed
	}
	return s.Caller
}

// hostOf strips the port and any IPv6 brackets from an address.
func hostOf(address env.Address) string {
	host := string(address)
	if colon := strings.LastIndexByte(host, ':'); colon >= 0 {
		host = host[:colon]
	}
	return strings.Trim(host, "[]")
}

// mayBegin reports whether a request can start without pausing the connection. A Produce can if
// only Produce requests are in flight. A consumer's request (see isConsuming) can if the connection
// is idle.
func (s *Session) mayBegin(key int16) bool {
	switch {
	case s.holding || s.exclusive:
		return false
	case key == wire.KeyProduce:
		return s.idle() || s.produces
	}
	return isConsuming(key) && s.idle()
}

// isConsuming reports whether a request is on a consumer's data path. The connection is still read
// while one is in flight, so that a long poll notices a disconnect.
func isConsuming(key int16) bool {
	return key == wire.KeyFetch || key == wire.KeyShareFetch || key == wire.KeyShareAcknowledge
}

// begin charges quotas for a request and dispatches it.
func (s *Session) begin(r *RawRequest) {
	if s.server.quotas.Rules.Has(quota.RequestTime) && s.startTiming(r) {
		defer s.quota.stopTiming()
	}
	if s.server.Counters != nil {
		s.beginCounting(r.Header.Key)
	}
	s.produces = r.Header.Key == wire.KeyProduce
	switch {
	case s.produces:
		s.chargeProduce(r)
	case !isConsuming(r.Header.Key) && !s.exclusive:
		s.PauseUntilIdle()
	}
	s.server.dispatcher.Dispatch(s.newTicket(), r)
	if s.Follower {
		s.prioritize()
	}
}

// PauseUntilIdle pauses the connection until every request in flight has its response.
func (s *Session) PauseUntilIdle() {
	s.exclusive = true
	s.updatePause()
}
