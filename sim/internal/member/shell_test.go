package member_test

import (
	"iter"

	"odradek/core/coordinator"
	"odradek/core/coordinator/group"
	"odradek/core/coordinator/group/record"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/sim/client/clienttest"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// cluster is the persistent state of a coordinator-only broker: its topics, its settings, and a log
// that is immediately durable.
type cluster struct {
	settings   group.Settings
	topic      string
	id         kafka.TopicID
	partitions int32
	log        []record.Record
	// spoil, if set, corrupts each of the coordinator's decisions before it is applied.
	spoil func(d *coordinator.Decision)
	// loaded is called each time the broker starts, after it has replayed log.
	loaded func()
}

// shell is one process of the test broker. It performs the I/O for a group.Coordinator.
type shell struct {
	*cluster
	world       *env.World
	coordinator *group.Coordinator
	timer       *task.Timer
	tickets     coordinator.Ticket
	waiting     map[coordinator.Ticket]*clienttest.Request
}

// boot is the broker's program.
func (c *cluster) boot(w *env.World) {
	s := &shell{cluster: c, world: w, waiting: map[coordinator.Ticket]*clienttest.Request{}}
	s.coordinator = group.New(group.Options{
		Settings:      func() group.Settings { return c.settings },
		Random:        w.Random.Fork("coordinator"),
		Topics:        func() group.Topics { return c },
		Trace:         w.Trace,
		BatchBytesMax: func() int { return 1 << 20 },
	})
	for _, r := range c.log {
		s.coordinator.Apply(r)
	}
	c.loaded()
	s.timer = w.Loop.NewTimer(func() { s.apply(s.coordinator.Expire(s.moment())) })
	s.apply(s.coordinator.Loaded(s.moment()))
	clienttest.Serve(w, "broker:9092", s.handle)
}

func (s *shell) moment() coordinator.Moment {
	return coordinator.Moment{Now: s.world.Clock.Now(), Wall: s.world.Clock.Wall()}
}

// apply appends a decision's records to the log, sends its responses and resets the timer.
func (s *shell) apply(d coordinator.Decision) {
	if s.spoil != nil {
		s.spoil(&d)
	}
	for _, r := range d.Records {
		s.log = append(s.log, r)
		s.coordinator.Apply(r)
	}
	for _, a := range d.Responses {
		q := s.waiting[a.Ticket]
		delete(s.waiting, a.Ticket)
		q.Respond(a.Response)
	}
	if next := s.coordinator.NextDeadline(); next != kafka.Never {
		s.timer.Set(next)
	} else {
		s.timer.Stop()
	}
}

// handle handles a request.
func (s *shell) handle(q *clienttest.Request) {
	switch request := q.Request.(type) {
	case *kmsg.FindCoordinatorRequest:
		q.Respond(s.findCoordinator(request))
	case *kmsg.MetadataRequest:
		q.Respond(s.metadata(request))
	default:
		s.tickets++
		s.waiting[s.tickets] = q
		d, _ := s.coordinator.Handle(s.moment(), []coordinator.Request{{Ticket: s.tickets,
			From: coordinator.Client{ID: "test", Host: "/127.0.0.1"}, Body: request}})
		s.apply(d)
	}
}

func (s *shell) findCoordinator(request *kmsg.FindCoordinatorRequest) kmsg.Response {
	response := request.ResponseKind().(*kmsg.FindCoordinatorResponse)
	response.Host, response.Port = "broker", 9092
	for _, key := range request.CoordinatorKeys {
		one := kmsg.NewFindCoordinatorResponseCoordinator()
		one.Key, one.Host, one.Port = key, "broker", 9092
		response.Coordinators = append(response.Coordinators, one)
	}
	return response
}

func (s *shell) metadata(request *kmsg.MetadataRequest) kmsg.Response {
	response := request.ResponseKind().(*kmsg.MetadataResponse)
	response.Brokers = []kmsg.MetadataResponseBroker{{Host: "broker", Port: 9092}}
	topic := kmsg.NewMetadataResponseTopic()
	topic.Topic, topic.TopicID = &s.topic, s.id
	for p := range s.partitions {
		one := kmsg.NewMetadataResponseTopicPartition()
		one.Partition = p
		topic.Partitions = append(topic.Partitions, one)
	}
	response.Topics = append(response.Topics, topic)
	return response
}

// TopicID implements group.Topics for the only topic.
func (c *cluster) TopicID(name string) (kafka.TopicID, bool) { return c.id, name == c.topic }

// IsDeleting implements group.Topics.
func (c *cluster) IsDeleting(string) bool { return false }

// TopicName implements group.Topics.
func (c *cluster) TopicName(id kafka.TopicID) (string, bool) { return c.topic, id == c.id }

// PartitionCount implements group.Topics.
func (c *cluster) PartitionCount(id kafka.TopicID) int32 {
	if id != c.id {
		return 0
	}
	return c.partitions
}

// Names implements group.Topics.
func (c *cluster) Names(first string) iter.Seq[string] {
	return func(yield func(string) bool) {
		if c.topic >= first {
			yield(c.topic)
		}
	}
}

// Racks implements group.Topics.
func (c *cluster) Racks(kafka.TopicID, kafka.Partition) []string { return nil }

// Version implements group.Topics: nothing ever changes.
func (c *cluster) Version() int64 { return 1 }

// Created implements group.Topics.
func (c *cluster) Created() int64 { return 1 }
