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

// listOffsetsTimeout is the timeout of a ListOffsets request to another broker.
const listOffsetsTimeout = 2 * time.Second

// CollectMetrics handles a request from an in-process exporter. The exporter reads offsets and
// groups like a client but bypasses the listeners, so it needs no certificate, credentials or ACL.
// payload is a frame without its length prefix. done receives a complete frame, or nil if the
// request is not an allowed read. The parameter to is the address of the target broker. Only
// ListOffsets is forwarded there; other requests are handled locally.
//
// It must be called on the thread of shard 0, after the node is ready.
func (s *Shard) CollectMetrics(to env.Address, payload []byte, done func(frame []byte)) {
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
		// skip the cluster and node ID check: the request may be meant for another broker
		versions.ClusterID, versions.NodeID = nil, -1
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
		wire.KeyListGroups, wire.KeyDescribeGroups, wire.KeyConsumerGroupDescribe, wire.KeyOffsetFetch,
		wire.KeyShareGroupDescribe, wire.KeyDescribeShareGroupOffsets, wire.KeyStreamsGroupDescribe:
		return true
	}
	return false
}

// listOffsetsAt sends q to a broker, which may be this one. It returns nil on failure.
func (s *Shard) listOffsetsAt(t *task.Task, id kafka.BrokerID,
	q *kmsg.ListOffsetsRequest) kmsg.Response {
	if s.ctx.Stopping {
		return nil
	}
	if id == s.ctx.Node.NodeID {
		return s.fetch.ListOffsets(t, q)
	}
	if address, ok := s.ctx.BrokerAddress(id); ok {
		return s.sendToBroker(t, address, q)
	}
	return nil
}

// sendToBroker sends q to the broker at an address. It returns nil if no other broker has that
// address, or if the request fails.
func (s *Shard) sendToBroker(t *task.Task, to env.Address, q kmsg.Request) kmsg.Response {
	for broker := range s.ctx.Image.Brokers() {
		if at, _ := s.ctx.BrokerAddress(broker.ID); at != to || broker.ID == s.ctx.Node.NodeID {
			continue
		}
		p := s.dialer.NewBrokerPeer(to, fmt.Sprintf("broker-%d-metrics", s.ctx.Node.NodeID))
		p.Expect(s.ctx.ClusterID, broker.ID)
		defer p.Close()
		response, _ := p.Request(t, q, t.Now().Plus(listOffsetsTimeout)) // response is nil on error
		return response
	}
	return nil
}
