package streams

import (
	"time"

	"odradek/streams/internal/graph"
)

// Topology describes an application: the topics that it reads, its steps and its output.
//
// The functions that build a topology do not return errors. They record each error with its file
// and line, and [Topology.Err] and [NewApp] return them. Build a topology on one goroutine, and do
// not change it once it runs.
type Topology struct {
	handle
	builder *graph.Builder
}

type handle = graph.Handle

// NewTopology returns an empty topology. The application ID names the consumer group and prefixes
// the internal topics, so instances with the same ID share the work.
func NewTopology(applicationID string) *Topology {
	b := graph.NewBuilder(applicationID)
	return &Topology{b.Handle(), b}
}

// AdvanceWhenIdle lets windows close, event-time timers fire and entries expire without new input.
// Once a task has had neither records nor lag for wait, its stream time starts to advance at the
// rate of the wall clock, in steps of wait or one second, whichever is shorter. The next record
// stops the advance, and so does the wall clock itself; see [Topology.LimitTimeAhead].
//
// Records that arrive afterwards may be late, so choose a wait above the producers' longest delay.
// By default, only records advance stream time. That includes the records that a step filters out;
// see [Windows.EmitOnClose], for which wait also replaces the default of 5 seconds.
func (t *Topology) AdvanceWhenIdle(wait time.Duration) {
	if wait < time.Millisecond {
		t.builder.Errorf("AdvanceWhenIdle: the wait is %v; pass at least 1ms", wait)
	}
	t.builder.IdleMillis = wait.Milliseconds()
}

// PreferOrder accepts that tasks wait for their own output to keep time order, which allows only
// about 100 records per second. Without it, [App.Run] rejects such a topology, unless it is
// already deployed. The alternative is [Stream.ArrivalOrder].
//
// The wait arises if records pass through a repartition topic and then meet the input that they
// stem from. Where it can, the library avoids it in a new application, with an internal topic
// <name>-direct for that input, or with a copy <store>-for-<name> of a table that is joined both
// before and after the topic. If that input lacks suitable codecs, the error says where to call
// [Stream.WithCodecs]. The library does not move the input of a processor, or of tasks that are
// deployed with the wait, but a [Stream.Repartition] of that input also avoids it. A table that is
// already deployed gets a copy only after `odradek streams reset`. The wait is unavoidable if a
// stream joins the result of a foreign-key join.
//
// To the [ErrorPolicy], the added topics are repartition topics: dead letters name them, and a
// failure after one does not undo the steps before it. The test driver does not add them.
func (t *Topology) PreferOrder() { t.builder.PrefersOrder = true }

// Err returns the errors in the topology, or nil.
func (t *Topology) Err() error {
	_, err := t.build()
	return err
}

// String lists the subtopologies with their steps, topics and stores. For an invalid topology it
// returns the error text.
func (t *Topology) String() string {
	g, err := t.build()
	if err != nil {
		return err.Error()
	}
	return g.String()
}

// Mermaid returns the topology as a Mermaid flowchart, or "" if it is invalid.
func (t *Topology) Mermaid() string {
	g, err := t.build()
	if err != nil {
		return ""
	}
	return g.Mermaid()
}

func (t *Topology) build() (*graph.Graph, error) { return t.builder.BuildForCluster() }

// requireFunc records an error unless a step's callback is set.
func (t *Topology) requireFunc(step string, set bool) {
	if !set {
		t.builder.Errorf("%s: the function is nil", step)
	}
}
