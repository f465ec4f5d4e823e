package healing

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/metadata/config"
	"odradek/core/task"
	"odradek/jepsen/check"
	"odradek/sim/campaign/internal/clients"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/chance"
	"odradek/sim/client"
)

// The ballast is a topic that is written once. Its partitions are large enough for a move to take
// time and space, and all that a move copies of them counts towards the rate.
const (
	ballastTopic      = "ballast"
	ballastBatchBytes = 24 << 10
)

// loadBallast creates and fills the topic.
func (o *operator) loadBallast(t *task.Task) {
	draw := chance.New(o.Run.Shape.Seed, "ballast")
	topic := &harness.Topic{Name: ballastTopic, Partitions: 3 + int32(draw.Below(6))}
	for !o.Run.Ready || !clients.EnsureTopic(o.Actor, t, topic.Name, topic.Partitions,
		config.CleanupDelete, &topic.ID) {
		t.Sleep(client.RetryPause)
	}
	for partition := range topic.Partitions {
		for left := 1 << draw.Below(5); left > 0 && !o.Run.Stopping; {
			if o.writeBallast(t, topic, partition) {
				left--
			} else {
				t.Sleep(o.ThinkTime)
			}
		}
	}
	o.checker.loadedAt = o.Run.World.Now()
}

// growBallast adds an empty partition once, while the first one moves. The controller takes the
// replication factor from that one.
func (o *operator) growBallast(t *task.Task) {
	topic := o.checker.log.Image.Topic(ballastTopic)
	if o.hasGrown || topic == nil || len(topic.Partition(0).AddingReplicas) == 0 {
		return
	}
	o.hasGrown = true
	count := int32(topic.PartitionCount()) + 1
	o.Call(t, &kmsg.CreatePartitionsRequest{Version: 3, TimeoutMillis: harness.AdminTimeoutMillis,
		Topics: []kmsg.CreatePartitionsRequestTopic{{Topic: ballastTopic, Count: count}}})
}

func (o *operator) writeBallast(t *task.Task, topic *harness.Topic, partition int32) bool {
	b := o.BuildBatch(client.Shape{Records: 1, ValueBytes: ballastBatchBytes})
	request := harness.ProduceOne(check.AcksAll, topic, partition, b)
	reply, ok := harness.Request(t, o.Client.Leader(t, topic.Partition(partition)), request)
	return ok && harness.ProduceResult(reply, topic, partition).ErrorCode == 0
}
