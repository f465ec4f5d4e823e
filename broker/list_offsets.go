package broker

import (
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
)

// listOffsetsTimeout is the timeout of a ListOffsets request to another broker.
const listOffsetsTimeout = 2 * time.Second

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
