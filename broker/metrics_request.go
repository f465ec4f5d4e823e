package broker

import (
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/session"
	"odradek/core/acl"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/core/wire"
)

// listOffsetsTimeout is how long another broker may take to tell the offsets of its partitions.
const listOffsetsTimeout = 2 * time.Second

// AskForMetrics answers a request of the node's metrics endpoint, which reads offsets and groups
// as a client does but passes no listener, and so needs no certificate, login or ACL. payload is a
// frame without its length; done gets a whole frame, or nil for a request that does not only read.
// to is the broker that the client means: ListOffsets is sent there, the rest is answered here.
//
// It must be called on the thread of shard 0, of a node that serves.
func (s *Shard) AskForMetrics(to env.Address, payload []byte, done func(frame []byte)) {
	header, rest, err := wire.ParseRequestHeader(payload)
	if err != nil || !isForMetrics(header.Key) {
		done(nil)
		return
	}
	body, err := wire.ParseKmsg(header.Key, header.Version, rest)
	if err != nil {
		done(nil)
		return
	}
	if versions, ok := body.(*kmsg.ApiVersionsRequest); ok {
		versions.ClusterID = nil // it would be refused for naming another broker
	}
	caller := &kafka.Caller{Principal: acl.Node()}
	if s.ctx.Node.Cluster != nil {
		caller.Listener = s.ctx.Node.Cluster.Brokers
	} else {
		caller.Listener = s.ctx.Node.Listeners[0].Name
	}
	q := &session.Request{Header: header, Caller: caller, Body: body,
		Session: s.sessions.InProcessSession(caller)}
	s.ctx.World.Loop.Spawn("ask for metrics", func(t *task.Task) {
		var response kmsg.Response
		if header.Key == wire.KeyListOffsets && s.ctx.Node.Cluster != nil {
			response = s.sendToBroker(t, to, body)
		}
		if response == nil && !s.ctx.Stopping {
			response = s.handlers[header.Key](t, q)
		}
		if response == nil {
			done(nil)
			return
		}
		done(wire.AppendKmsgResponse(nil, response, header.Version, header.CorrelationID))
	})
}

func isForMetrics(key int16) bool {
	switch key {
	case wire.KeyAPIVersions, wire.KeyMetadata, wire.KeyListOffsets, wire.KeyFindCoordinator,
		wire.KeyListGroups, wire.KeyDescribeGroups, wire.KeyConsumerGroupDescribe, wire.KeyOffsetFetch:
		return true
	}
	return false
}

// sendToBroker returns nil unless the address is another broker's, and that one answers.
func (s *Shard) sendToBroker(t *task.Task, to env.Address, q kmsg.Request) kmsg.Response {
	for broker := range s.ctx.Image.Brokers() {
		if at, _ := s.ctx.BrokerAddress(broker.ID); at != to || broker.ID == s.ctx.Node.NodeID {
			continue
		}
		p := s.dialer.NewBrokerPeer(to, fmt.Sprintf("broker-%d-metrics", s.ctx.Node.NodeID))
		p.Expect(s.ctx.ClusterID, broker.ID)
		defer p.Close()
		response, _ := p.Ask(t, q, t.Now().Plus(listOffsetsTimeout)) // nil with an error
		return response
	}
	return nil
}
