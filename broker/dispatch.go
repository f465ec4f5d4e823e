package broker

import (
	"errors"
	"strings"

	"odradek/core/assert"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/quota"
	"odradek/core/task"
	"odradek/core/wire"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// door is where the connections of one listener come in.
type door struct {
	// subjects is set for an SSL listener.
	subjects *subjectMapper

	shard    *Shard
	listener string
	// peers: it is for other nodes of the cluster, who are let in before clients are.
	peers bool
	// sasl is nil where nobody has to log in.
	sasl *config.SASL
}

// Opened implements env.Door.
func (d *door) Opened(c env.Conn) {
	principal, ok := d.principalOf(c)
	if !ok { //sim:unreached it has no TLS
		c.Close()
		return
	}
	s := &session{shard: d.shard, conn: c, lastActive: d.shard.world.Loop.Now(), peers: d.peers,
		broker: kafka.NoBroker,
		caller: &kafka.Caller{Principal: principal, Host: hostOf(c.Remote()),
			Listener: d.listener}}
	if d.sasl != nil {
		s.requireLogin(d.sasl)
	}
	c.Attach(s)
	d.shard.sessions.add(s)
	s.limitConnectionRate()
	if d.shard.counters != nil {
		d.shard.counters.opened[d.listener]++
	}
	if !d.shard.serving && !d.peers {
		d.shard.early = append(d.shard.early, s)
		s.updatePause()
	}
}

// Closed implements env.Door.
func (d *door) Closed(c env.Conn, _ error) {
	if s, ok := c.Attached().(*session); ok {
		d.shard.sessions.remove(s)
		s.close()
		if active := d.shard.controller; s.broker != kafka.NoBroker && active != nil {
			active.suspect(s.broker)
		}
	}
}

// Received implements env.Door: the life of every request begins here.
func (d *door) Received(c env.Conn, frame *env.Frame) {
	s := c.Attached().(*session)
	assert.That(!s.closed && !s.ending, "a connection that ends is paused")
	s.lastActive = d.shard.world.Loop.Now()
	s.receive(frame)
}

// heldRequest is a request that was read as far as its header.
type heldRequest struct {
	header wire.RequestHeader
	caller *kafka.Caller
	body   []byte
	frame  *env.Frame
	// unsupported marks an ApiVersions request of an unknown version.
	unsupported bool
	// timed is the quota that the request's time is charged to, or nil.
	timed *quota.Limit
}

func (s *session) receive(frame *env.Frame) {
	if s.login != nil && s.login.state == exchangingBare {
		s.receiveBare(frame)
		return
	}
	request := heldRequest{frame: frame}
	var err error
	request.header, request.body, err = wire.ParseRequestHeader(frame.Payload)
	header := &request.header
	if errors.Is(err, wire.ErrUnsupportedVersion) && header.Key == wire.KeyAPIVersions {
		request.unsupported, err = true, nil
	}
	if err != nil || s.login != nil && !s.admits(header.Key) {
		// An answer in a layout that the client doesn't expect would only
		// confuse it: Kafka hangs up, too.
		frame.Release()
		s.take().hangUp()
		return
	}
	request.caller = s.callerOf(header)
	if s.mayBegin(header.Key) {
		s.begin(&request)
		return
	}
	if s.idle() && !s.holding {
		s.exclusive = true
		s.updatePause()
		s.begin(&request)
		return
	}
	assert.That(!s.holding, "a connection that holds a request is paused")
	s.held, s.holding = request, true
	s.updatePause()
}

// callerOf returns who sent a request. Clients that call themselves the same in each of
// their requests, as all do, cost nothing here.
func (s *session) callerOf(header *wire.RequestHeader) *kafka.Caller {
	if s.caller.ClientID != string(header.ClientID) {
		renamed := *s.caller // earlier requests, which have the old one, may be in work
		renamed.ClientID = string(header.ClientID)
		s.caller = &renamed
	}
	return s.caller
}

// hostOf is an address without its port, and without the brackets of IPv6.
func hostOf(address env.Address) string {
	host := string(address)
	if colon := strings.LastIndexByte(host, ':'); colon >= 0 {
		host = host[:colon]
	}
	return strings.Trim(host, "[]")
}

// mayBegin reports whether a request of an API is worked on at once, and later ones are read: a
// Produce unless others than Produces are not answered, a Fetch if everything is.
func (s *session) mayBegin(key int16) bool {
	switch {
	case s.holding || s.exclusive:
		return false
	case key == wire.KeyProduce:
		return s.idle() || s.produces
	}
	return key == wire.KeyFetch && s.idle()
}

// begin works on a request whose turn has come.
func (s *session) begin(r *heldRequest) {
	if s.shard.quotas.rules.Has(quota.RequestTime) && s.startTiming(r) {
		defer s.quota.stopTiming()
	}
	if s.shard.counters != nil {
		s.beginCounting(r.header.Key)
	}
	s.produces = r.header.Key == wire.KeyProduce
	switch r.header.Key {
	case wire.KeyProduce:
		s.chargeProduce(r)
		s.shard.beginProduce(s.take(), r)
	case wire.KeyFetch:
		if s.peers {
			s.shard.beginPeerFetch(s.take(), *r)
			return
		}
		s.shard.beginFetch(s.take(), r)
	default:
		if !s.exclusive {
			s.exclusive = true
			s.updatePause()
		}
		if wire.ForPeers(r.header.Key) && !s.peers ||
			wire.ForTelemetry(r.header.Key) && s.shard.telemetry == nil {
			r.frame.Release()
			s.take().hangUp()
			return
		}
		if r.header.Key == wire.KeyOffsetCommit {
			s.shard.beginCommit(s.take(), r)
			return
		}
		s.shard.beginTask(s.take(), *r)
	}
}

// elementsMax is how many array elements a request of an API may have. Nodes keep to that in what
// they ask each other: it would be refused however often they ask.
func (s *Shard) elementsMax(key int16) int {
	if key == wire.KeyAlterPartition {
		return s.world.Limit("elements of an AlterPartition", 12, wire.KmsgElementsMax)
	}
	return wire.KmsgElementsMax
}

// beginTask answers a request by a task of its own.
func (s *Shard) beginTask(k ticket, r heldRequest) {
	if r.unsupported {
		response := unsupportedAPIVersions()
		k.answerKmsg(&response, 0, r.header.CorrelationID)
		r.frame.Release()
		return
	}
	body, err := wire.ParseKmsgWithin(r.header.Key, r.header.Version, r.body,
		s.elementsMax(r.header.Key))
	if err != nil {
		r.frame.Release()
		k.hangUp()
		return
	}
	answer := s.handlers[r.header.Key]
	assert.That(answer != nil, "every API that is served has a handler")
	k.session.exemptNode(&r, isInterBroker(body))
	q := &request{r.header, r.caller, k.session, body}
	s.world.Loop.Spawn(kmsg.NameForKey(r.header.Key), func(t *task.Task) {
		defer r.frame.Release()
		response := s.answerTimed(t, q, answer, r.timed)
		if s.stopping {
			return // it may lack what the node has given up, and the connection ends with the node
		}
		if response == nil {
			k.hangUp()
			return
		}
		k.answerKmsg(response, r.header.Version, r.header.CorrelationID)
	})
}

// answerKmsg encodes a response and answers with it.
func (k ticket) answerKmsg(response kmsg.Response, version int16, correlationID int32) {
	s := k.session.shard
	if s.counters != nil {
		s.counters.requests.CountErrors(response)
	}
	k.session.setThrottle(response)
	s.scratch = wire.AppendKmsgResponse(s.scratch[:0], response, version, correlationID)
	s.answerScratch(k)
}
