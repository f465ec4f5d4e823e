package clients

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/shape"
	"odradek/sim/chance"
)

// setRack sets the consumer's rack in runs with racks, so that the leader can choose a read
// replica (KIP-392).
func (c *Consumer) setRack(op *chance.Stream, request *kmsg.FetchRequest) {
	if draw := op.Fork("rack"); c.Run.Shape.Traits.HasRacks && draw.OneIn(2) {
		request.Rack = shape.RackOf(c.Process)
	}
}

// handleRedirect handles a response with a preferred read replica. It must have no records, and the
// replica must be in the consumer's rack.
func (c *Consumer) handleRedirect(k *Cursor, part *kmsg.FetchResponseTopicPartition) {
	replica := part.PreferredReadReplica
	if shape.RackOf(int(replica)) != shape.RackOf(c.Process) || len(part.RecordBatches) > 0 {
		c.Fail("%s-%d: a consumer in %s is sent to broker %d, with %d bytes of records",
			k.Topic.Name, k.Partition, shape.RackOf(c.Process), replica, len(part.RecordBatches))
	}
	k.readReplica = kafka.BrokerID(replica)
}

// fetchFromReplica fetches once from the preferred read replica and reports whether there is one.
func (c *Consumer) fetchFromReplica(t *task.Task, op *chance.Stream, k *Cursor) bool {
	if k.readReplica == 0 {
		return false
	}
	conn := c.Client.Broker(t, k.readReplica)
	k.readReplica = 0
	only := []*Cursor{k}
	request := c.DrawFetch(op, only)
	before := k.Offset
	c.FetchWith(t, op, conn, request, only)
	c.Run.Sometimes(harness.FollowerRead, k.Offset > before)
	return true
}
