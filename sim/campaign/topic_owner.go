package campaign

import (
	"fmt"
	"math"
	"slices"

	"odradek/broker"
	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/task"
	"odradek/sim/client"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// topicOwner is a client with a topic of one partition that nobody else uses. It does one thing
// after the other as the run tells it to, when all has healed; no history is kept of that.
type topicOwner struct {
	*actor
	topic *topic
	// settings are further settings of the topic, as name and value.
	settings [][2]string
}

// addTopicOwner adds the client; its topic is still to be made.
func (r *Run) addTopicOwner(name, topicName string) *topicOwner {
	o := &topicOwner{actor: &actor{run: r, name: name, process: len(r.actors) + 2},
		topic: &topic{name: topicName}}
	o.node = r.world.AddClient(o.name, o.boot)
	r.await("there is another client", endPatience, func() bool { return o.client != nil })
	return o
}

// end deletes the topic.
func (o *topicOwner) end() {
	r := o.run
	o.does("the topic is deleted", o.delete)
	r.await("nobody knows the topic any more", endPatience, func() bool {
		return !r.cluster.any(func(n *node) bool {
			return len(n.Shards()) == 0 || slices.ContainsFunc(n.Shards(), func(s *broker.Shard) bool {
				return s.Metadata().Topic(o.topic.name) != nil
			})
		})
	})
}

// does has a client do something, and waits for its end.
func (a *actor) does(what string, do func(t *task.Task)) {
	if a.run.world.Failure() != nil {
		return
	}
	done := false
	a.node.Spawn(0, what, func(t *task.Task, _ *env.World) {
		do(t)
		done = true
	})
	a.run.await(what, endPatience, func() bool { return done })
}

// awaits waits until something holds for the partition.
func (o *topicOwner) awaits(what string, holds func(p *image.Partition) bool) {
	o.run.await(what, endPatience, func() bool {
		t := o.run.newestImage().Topic(o.topic.name)
		return t != nil && holds(t.Partition(0))
	})
}

// ask sends a request to some broker until the controller has responded.
func (o *topicOwner) ask(t *task.Task, request kmsg.Request) kmsg.Response {
	for {
		if _, answer := o.call(t, request); answer != nil && !o.run.lostController(answer) {
			return answer
		}
		t.Sleep(client.RetryPause)
	}
}

// create makes the topic on some nodes, of which the first leads.
func (o *topicOwner) create(t *task.Task, unclean bool, minISR int, replicas ...*node) {
	request := kmsg.NewPtrCreateTopicsRequest()
	request.SetVersion(7)
	request.TimeoutMillis = adminTimeoutMillis
	one := kmsg.NewCreateTopicsRequestTopic()
	one.Topic, one.NumPartitions, one.ReplicationFactor = o.topic.name, -1, -1
	one.ReplicaAssignment = []kmsg.CreateTopicsRequestTopicReplicaAssignment{
		{Replicas: idsOf(replicas)}}
	for _, s := range append([][2]string{{config.UncleanLeaderElection, fmt.Sprint(unclean)},
		{config.MinInsyncReplicas, fmt.Sprint(minISR)}, {config.RetentionMs, "-1"},
		{"message.timestamp.type", "CreateTime"}, {config.CompressionType, config.CompressionProducer},
		{"message.timestamp.after.max.ms", fmt.Sprint(math.MaxInt64)}}, o.settings...) {
		one.Configs = append(one.Configs,
			kmsg.CreateTopicsRequestTopicConfig{Name: s[0], Value: kmsg.StringPtr(s[1])})
	}
	request.Topics = append(request.Topics, one)
	for o.topic.id.IsZero() {
		answer := &o.ask(t, request).(*kmsg.CreateTopicsResponse).Topics[0]
		switch code := kafka.ErrorCode(answer.ErrorCode); {
		case code == kafka.ErrTopicAlreadyExists:
			o.topic.id = o.run.newestImage().Topic(o.topic.name).ID // the answer was lost
		case code != kafka.None && !o.run.mayPass(code):
			o.complain("topic %s is refused with %v", o.topic.name, code)
			return
		default:
			o.topic.id = answer.TopicID
		}
	}
}

func idsOf(nodes []*node) (ids []int32) {
	for _, n := range nodes {
		ids = append(ids, int32(n.ID))
	}
	return ids
}

// nextBatch makes a batch of a few records.
func (o *topicOwner) nextBatch() batch.Batch {
	o.count++
	b, _ := o.run.builder.Build(client.Origin{Client: uint32(o.process), Operation: o.count},
		client.Shape{Records: 1 + int(o.count%3), ValueBytes: 30, Timestamp: o.world.Clock.Wall()},
		client.Anonymous())
	return slices.Clone(b)
}

// writeOne writes a batch, and goes on until there is somebody who takes it. It reports false if
// that one's followers did not have it in time.
func (o *topicOwner) writeOne(t *task.Task, b batch.Batch, acks int16) bool {
	request := newProduceRequest(acks)
	request.add(o.topic, 0, b)
	request.SetVersion(produceWithID)
	for {
		_, response := o.callLeader(t, o.topic.partition(0), &request.ProduceRequest)
		if answer, ok := response.(*kmsg.ProduceResponse); ok {
			switch code := kafka.ErrorCode(produceAnswer(answer, o.topic, 0).ErrorCode); {
			case code == kafka.None, code == kafka.ErrRequestTimedOut:
				return code == kafka.None
			case !o.run.mayPass(code):
				o.complain("topic %s takes no records: %v", o.topic.name, code)
				return true
			}
		}
		t.Sleep(client.RetryPause)
	}
}

func (o *topicOwner) delete(t *task.Task) {
	request := kmsg.NewPtrDeleteTopicsRequest()
	request.SetVersion(6)
	request.TimeoutMillis = adminTimeoutMillis
	request.Topics = append(request.Topics, kmsg.DeleteTopicsRequestTopic{TopicID: o.topic.id})
	for {
		answer := o.ask(t, request).(*kmsg.DeleteTopicsResponse)
		switch kafka.ErrorCode(answer.Topics[0].ErrorCode) {
		case kafka.None, kafka.ErrUnknownTopicID:
			o.client.Close()
			return
		}
		t.Sleep(client.RetryPause)
	}
}
