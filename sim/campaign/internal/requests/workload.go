package requests

import (
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/task"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/shape"
	"odradek/sim/chance"
	"odradek/sim/client"
)

const (
	// requestClients is the number of concurrent clients.
	requestClients = 4
	// faultTime and healedTime are how long the clients run with and without faults.
	faultTime, healedTime = 1500 * time.Millisecond, 1500 * time.Millisecond
)

// Draw adjusts the shape of a run of this workload.
func Draw(s *shape.Shape) {
	if s.Variant != shape.Requests {
		return
	}
	draw := chance.New(s.Seed, "requests")
	s.FaultDuration, s.ThinkTime = faultTime, time.Millisecond
	s.Traits.InterBrokerSASL, s.Traits.NodeTokens, s.Traits.FakeController = false, false, false
	set := func(name string, values ...any) {
		s.Settings = append(s.Settings,
			config.Entry{Name: name, Value: fmt.Sprint(values[draw.Below(uint64(len(values)))])})
	}
	set(config.TelemetryEnable, true)
	set(config.ShareTopicPartitions, 1, 2)
}

// Run adds the clients and executes the run.
func Run(r *harness.Run) {
	known := newMemory()
	r.AddActors(requestClients, "client", func(a *harness.Actor) harness.Role {
		return newSender(a,
			known)
	})
	var operator *harness.Actor
	operator = r.AddAuxiliary("operator", func(t *task.Task) { createInitialTopics(t, operator) })
	r.PaceSetup()
	r.AwaitOrHeal("the initial topics are created", func() bool { return r.TopicsCreated })
	if r.Ready = true; !r.Healed {
		r.World.Unleash(r.Cluster.Machines()...)
		r.RunFaults()
		r.Heal()
	}
	r.World.RunFor(healedTime)
	r.Stopping = true
	r.Await("the clients finish", harness.StepTimeout, r.AllDone)
	r.RestartFinally(nil)
	for _, n := range r.Cluster.Brokers {
		operator.Do("a broker accepts a write", func(t *task.Task) { write(t, operator, n.ID) })
	}
}

// write creates a topic on a broker and produces to it. It retries until it succeeds.
func write(t *task.Task, a *harness.Actor, broker kafka.BrokerID) {
	topic := &harness.Topic{Name: fmt.Sprint("final-", broker)}
	one := kmsg.NewCreateTopicsRequestTopic()
	one.Topic, one.NumPartitions, one.ReplicationFactor = topic.Name, -1, -1
	one.ReplicaAssignment = []kmsg.CreateTopicsRequestTopicReplicaAssignment{
		{Replicas: []int32{int32(broker)}}}
	// The broker's clock may have jumped back, so that it would reject the client's timestamps.
	one.Configs = []kmsg.CreateTopicsRequestTopicConfig{
		{Name: "message.timestamp.type", Value: new("LogAppendTime")}}
	for began := t.Now(); ; t.Sleep(10 * harness.PollInterval) {
		create(t, a, one)
		b, _ := a.Run.Builder.Build(client.Origin{},
			client.Shape{Records: 1, ValueBytes: 20, Timestamp: a.World.Clock.Wall()}, client.Anonymous())
		request := harness.NewProduce(1)
		request.Add(topic, 0, b)
		request.SetVersion(harness.ProduceVersionMin)
		a.Client.Refresh()
		_, response := harness.Call(t, a.Client.Broker(t, broker), &request.ProduceRequest)
		r, ok := response.(*kmsg.ProduceResponse)
		if !ok {
			continue
		}
		code := kafka.ErrorCode(r.Topics[0].Partitions[0].ErrorCode)
		if code == kafka.None {
			return
		}
		if t.Now().Since(began) > harness.StepTimeout/2 {
			a.Fail("broker %d keeps rejecting writes to %s with %v", broker, topic.Name, code)
			return
		}
	}
}

// createInitialTopics creates the topics that most requests name.
func createInitialTopics(t *task.Task, a *harness.Actor) {
	for _, name := range initialTopics() {
		one := kmsg.NewCreateTopicsRequestTopic()
		one.Topic, one.NumPartitions, one.ReplicationFactor = name, 2, int16(min(a.Run.Shape.Nodes, 3))
		for !create(t, a, one) {
			t.Sleep(harness.PollInterval)
		}
	}
	a.Run.TopicsCreated = true
}

// create requests a topic and reports whether it exists.
func create(t *task.Task, a *harness.Actor, topic kmsg.CreateTopicsRequestTopic) bool {
	request := kmsg.NewPtrCreateTopicsRequest()
	request.SetVersion(request.MaxVersion())
	request.TimeoutMillis, request.Topics = harness.AdminTimeoutMillis, append(request.Topics, topic)
	_, response := a.Call(t, request)
	return response != nil && !harness.HasCode(response, func(code kafka.ErrorCode) bool {
		return code != kafka.None && code != kafka.ErrTopicAlreadyExists
	})
}
