package clients

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker"
	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/task"
	"odradek/jepsen/check"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/shape"
	"odradek/sim/client"
)

// TopicOwner is a scripted client with a private topic. It runs after the faults have ended and
// records no history.
type TopicOwner struct {
	*harness.Actor
	Topic *harness.Topic
	// Settings are additional topic settings, as name and value.
	Settings [][2]string
	// Partitions is the number of partitions, if more than one. Most methods use only the first.
	Partitions int
	// DiskImpaired is set while the leader may reject writes because of a full or stalled disk.
	DiskImpaired bool
	// InDoubt counts the requests of WriteBatch that got no response. The batches are not
	// idempotent, so the retry of each may have stored a duplicate.
	InDoubt int
}

// AddTopicOwner adds the client without creating its topic.
func AddTopicOwner(r *harness.Run, name, topicName string) *TopicOwner {
	return &TopicOwner{Actor: r.AddScripted(name), Topic: &harness.Topic{Name: topicName}}
}

// Close deletes the topic.
func (o *TopicOwner) Close() {
	r := o.Run
	o.Do("the topic is deleted", o.Delete)
	r.Await("all nodes have applied the topic deletion", harness.StepTimeout, func() bool {
		return !r.Cluster.Any(func(n *harness.Node) bool {
			return len(n.Shards()) == 0 || slices.ContainsFunc(n.Shards(), func(s *broker.Shard) bool {
				return s.Metadata().Topic(o.Topic.Name) != nil
			})
		})
	})
}

// Await waits until holds returns true for the partition's metadata.
func (o *TopicOwner) Await(what string, holds func(p *image.Partition) bool) {
	o.Run.Await(what, harness.StepTimeout, func() bool {
		t := o.Run.NewestImage().Topic(o.Topic.Name)
		return t != nil && holds(t.Partition(0))
	})
}

// CallController retries a request on any broker until the controller responds.
func (o *TopicOwner) CallController(t *task.Task, request kmsg.Request) kmsg.Response {
	for {
		if _, response := o.Call(t, request); response != nil && !o.Run.LostController(response) {
			return response
		}
		t.Sleep(client.RetryPause)
	}
}

// Create creates the topic on the given nodes, with the first as leader.
func (o *TopicOwner) Create(t *task.Task, unclean bool, minISR int, replicas ...*harness.Node) {
	settings := harness.Entries(append([][2]string{{config.UncleanLeaderElection, fmt.Sprint(unclean)},
		{config.MinInsyncReplicas, fmt.Sprint(minISR)}, {config.RetentionMs, "-1"},
		{"message.timestamp.type", "CreateTime"}, {config.CompressionType, config.CompressionProducer},
		{shape.TimestampAfterMax, shape.Forever}}, o.Settings...))
	request := harness.CreateTopic(o.Topic.Name, -1, -1, o.Run.Shape.WithoutFixed(settings)...)
	one := &request.Topics[0]
	for i := range int32(max(o.Partitions, 1)) {
		one.ReplicaAssignment = append(one.ReplicaAssignment,
			kmsg.CreateTopicsRequestTopicReplicaAssignment{Partition: i, Replicas: NodeIDs(replicas)})
	}
	for o.Topic.ID.IsZero() {
		response := &o.CallController(t, request).(*kmsg.CreateTopicsResponse).Topics[0]
		switch code := kafka.ErrorCode(response.ErrorCode); {
		case code == kafka.ErrTopicAlreadyExists:
			o.Topic.ID = o.Run.NewestImage().Topic(o.Topic.Name).ID // the response was lost
		case code != kafka.None && !o.Run.Tolerates(code):
			o.Fail("CreateTopics for %s failed with %v", o.Topic.Name, code)
			return
		default:
			o.Topic.ID = response.TopicID
		}
	}
}

// Reassign reassigns the partition to the given nodes.
func (o *TopicOwner) Reassign(to ...*harness.Node) {
	request := harness.Reassignment(0, o.Topic.Name, 0, NodeIDs(to))
	o.Do("the partition is assigned", func(t *task.Task) {
		for ; ; t.Sleep(client.RetryPause) {
			response := o.CallController(t, request).(*kmsg.AlterPartitionAssignmentsResponse)
			if response.ErrorCode == 0 && response.Topics[0].Partitions[0].ErrorCode == 0 {
				return
			}
		}
	})
}

// NodeIDs returns the IDs of nodes as requests encode them.
func NodeIDs(nodes []*harness.Node) (ids []int32) {
	for _, n := range nodes {
		ids = append(ids, int32(n.ID))
	}
	return ids
}

// NextBatch builds a batch of a few records.
func (o *TopicOwner) NextBatch() batch.Batch {
	return o.BuildBatch(client.Shape{Records: 1 + int((o.Count+1)%3), ValueBytes: 30})
}

// WriteBatch retries a batch until a leader accepts it. It reports false if replication timed out.
func (o *TopicOwner) WriteBatch(t *task.Task, b batch.Batch, acks int16) bool {
	request := harness.ProduceOne(acks, o.Topic, 0, b)
	for {
		if response, ok := harness.Request(t, o.Client.Leader(t, o.Topic.Partition(0)), request); ok {
			switch code := kafka.ErrorCode(harness.ProduceResult(response, o.Topic, 0).ErrorCode); {
			case code == kafka.None, code == kafka.ErrRequestTimedOut:
				return code == kafka.None
			case code == kafka.ErrKafkaStorageError && o.DiskImpaired:
				o.Client.Refresh()
			case !o.Run.Tolerates(code):
				o.Fail("Produce to topic %s failed: %v", o.Topic.Name, code)
				return true
			}
		} else {
			o.InDoubt++
		}
		t.Sleep(client.RetryPause)
	}
}

// Delete retries DeleteTopics until it succeeds, and closes the client's connections.
func (o *TopicOwner) Delete(t *task.Task) {
	request := harness.DeleteTopic(o.Topic.ID)
	for {
		response := o.CallController(t, request).(*kmsg.DeleteTopicsResponse)
		switch kafka.ErrorCode(response.Topics[0].ErrorCode) {
		case kafka.None, kafka.ErrUnknownTopicID:
			o.Client.Close()
			return
		}
		t.Sleep(client.RetryPause)
	}
}

// Configure retries a change of the topic's settings until it succeeds.
func (o *TopicOwner) Configure(t *task.Task, settings [][2]string) {
	for !ConfigureTopic(o.Actor, t, o.Topic.Name, settings) {
		t.Sleep(client.RetryPause)
	}
}

// Commit writes the batches that next returns, until one is committed. what names the task.
func (o *TopicOwner) Commit(what string, next func() batch.Batch) {
	o.Do(what, func(t *task.Task) {
		for !o.WriteBatch(t, next(), check.AcksAll) {
			t.Sleep(client.RetryPause)
		}
	})
}
