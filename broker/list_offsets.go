package broker

import (
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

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
	address, ok := s.ctx.BrokerAddress(id)
	if !ok {
		return nil
	}
	p := s.dialer.NewBrokerPeer(address, fmt.Sprintf("broker-%d-metrics", s.ctx.Node.NodeID))
	defer p.Close()
	p.Expect(s.ctx.ClusterID, id)
	response, _ := p.Request(t, q, t.Now().Plus(listOffsetsTimeout)) // response is nil on error
	return response
}
