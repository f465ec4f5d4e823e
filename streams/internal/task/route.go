package task

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"odradek/client/gateway"
	"odradek/client/manifest"
	"odradek/streams/internal/graph"
)

// RoutedKind is the Kind of a sink node that chooses its topic per record.
const RoutedKind = "ToWith (topic per record)"

// Routes connects a task to an engine, which describes the topics that sinks choose per record and
// waits until a suspended step is due.
//
// With the zero value the task is synchronous. It repeats work at once after a transient error, and
// a topic that is in neither Step.Routes nor Config.Partitions has one partition.
type Routes struct {
	// Lookup returns the partition count of a topic that Config.Partitions lacks. If it returns 0 and
	// no error, the step is suspended until Wake. A flush cannot be repeated, so it sets block.
	Lookup func(topic string, block bool) (partitions int32, err error)
	// Sleep, if set, blocks in the middle of a step; see Task.pause.
	Sleep func(time.Duration) error
	// Eager is set if the task's previous run ended with an UnflushedError; see Step.Eager.
	Eager bool
}

// Route is what a step learned about a topic that a sink chose.
type Route struct {
	Topic      string
	Partitions int32
	Err        error
}

// HasRoutes reports whether g may write to topics that it does not declare.
func HasRoutes(g *graph.Graph) bool {
	return slices.ContainsFunc(g.Subtopologies, func(sub *graph.Subtopology) bool {
		return slices.ContainsFunc(sub.Nodes, func(n *graph.Node) bool { return n.Kind == RoutedKind })
	})
}

func (t *Task) synchronous() bool { return t.config.Routes.Lookup == nil }

// Topic returns the name of the sink's topic.
func (s *Sink) Topic() string { return s.topic }

// Partitions returns the partition count of the sink's topic.
func (s *Sink) Partitions() int32 { return s.partitions }

// Route returns the writer of a topic that was chosen for one record. It is valid until the next
// call.
func (o *Operator) Route(topic string) *Sink {
	t := o.task
	byTopic := func(r Route, topic string) int { return cmp.Compare(r.Topic, topic) }
	i, found := slices.BinarySearchFunc(t.step.Routes, topic, byTopic)
	if !found {
		t.step.Routes = slices.Insert(t.step.Routes, i, o.lookUp(topic))
	}
	r := t.step.Routes[i]
	if errors.Is(r.Err, gateway.ErrInvalid) {
		o.Fail(r.Err)
	} else if r.Err != nil {
		o.Stop(r.Err)
	}
	t.routed = Sink{task: t, topic: topic, partitions: r.Partitions}
	return &t.routed
}

func (o *Operator) lookUp(topic string) Route {
	t := o.task
	if err := checkRoute(t.config.Graph.Application, topic); err != nil {
		o.Fail(err)
	}
	for _, source := range t.config.Graph.Topics {
		if source.IsPattern() && source.Matches(topic) {
			o.Stop(fmt.Errorf("the source pattern %q matches output topic %q, so the application would "+
				"read its own output; narrow the pattern", source.Name, topic))
		}
	}
	if t.config.Graph.Reader(topic) != nil {
		// Timers, idle advances and resets must know which steps feed an input.
		o.Stop(fmt.Errorf("TopicFor returned %q, which the application reads; separate such records "+
			"with Branch, and write them with To or Destination.Topic", topic))
	}
	r := Route{Topic: topic, Partitions: t.config.Partitions[topic]}
	if r.Partitions > 0 || t.synchronous() {
		r.Partitions = max(r.Partitions, 1)
		return r
	}
	r.Partitions, r.Err = t.config.Routes.Lookup(topic, t.step.Kind == FlushStep)
	if r.Partitions == 0 && r.Err == nil {
		t.fail(suspension{fmt.Errorf("output topic %q is not available yet", topic), Never})
	}
	return r
}

func checkRoute(application, topic string) error {
	const topicBytesMax = 249 // Kafka's limit
	valid := topic != "" && topic != "." && topic != ".." && len(topic) <= topicBytesMax
	for _, c := range []byte(topic) {
		valid = valid && ('a' <= c && c <= 'z' || 'A' <= c && c <= 'Z' || '0' <= c && c <= '9' ||
			c == '.' || c == '_' || c == '-')
	}
	if !valid {
		return fmt.Errorf("invalid topic name %.64q; return 1 to %d ASCII letters, digits, '.', '_' "+
			"and '-' from TopicFor", topic, topicBytesMax)
	}
	switch topic {
	case "__consumer_offsets", "__transaction_state", "__share_group_state", "__cluster_metadata":
		return fmt.Errorf("topic %q is internal to the brokers; return another from TopicFor", topic)
	}
	if manifest.IsInternal(application, topic) {
		return fmt.Errorf("topic %q is internal to the application; return another from TopicFor", topic)
	}
	return nil
}
