package broker

import (
	"fmt"
	"time"

	"odradek/core/acl"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/core/wire"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// offsetsPatience is how long another broker may take to tell the offsets of its partitions.
const offsetsPatience = 2 * time.Second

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
	if versions, is := body.(*kmsg.ApiVersionsRequest); is {
		versions.ClusterID = nil // it would be refused for naming another broker
	}
	caller := &kafka.Caller{Principal: acl.Node()}
	if s.node.Cluster != nil {
		caller.Listener = s.node.Cluster.Brokers
	} else {
		caller.Listener = s.node.Listeners[0].Name
	}
	q := &request{header, caller, &session{shard: s, caller: caller, conn: inProcess{}}, body}
	s.world.Loop.Spawn("ask for metrics", func(t *task.Task) {
		var response kmsg.Response
		if header.Key == wire.KeyListOffsets && s.node.Cluster != nil {
			response = s.askOtherBroker(t, to, body)
		}
		if response == nil && !s.stopping {
			response = s.handlers[header.Key](s, t, q)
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

// askOtherBroker returns nil unless the address is another broker's, and that one answers.
func (s *Shard) askOtherBroker(t *task.Task, to env.Address, q kmsg.Request) kmsg.Response {
	for broker := range s.image.Brokers() {
		if at, _ := s.brokerAddress(broker.ID); at != to || broker.ID == s.node.NodeID {
			continue
		}
		p := s.newBrokerPeer(to, fmt.Sprintf("broker-%d-metrics", s.node.NodeID))
		p.Expect(s.identity.clusterID, broker.ID)
		defer p.Close()
		response, _ := p.Ask(t, q, t.Now().Plus(offsetsPatience)) // nil with an error
		return response
	}
	return nil
}

// inProcess is the connection of AskForMetrics. Handlers only ask it for its address.
type inProcess struct{ env.Conn }

// Local implements env.Conn.
func (inProcess) Local() env.Address { return "localhost:0" }
