package checks

import (
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/sim"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/client"
)

// The code in transition_*.go observes what the brokers of a run do, for guided search. It names
// each state transition, passes it to the simulator so that a branch's second event can follow it,
// and collects the features that the run reaches: transitions, transitions soon after a fault, and
// abstract states of the cluster.
//
// Observing must never change a run. See docs/lab/search.md.

// source is the way in which a transition becomes visible. It is the first word of its name.
type source string

const (
	event    source = "event"
	probe    source = "probe"
	logged   source = "log"
	taskRuns source = "task"
	response source = "response"
)

// transition is a named kind of state change.
type transition struct {
	name   string
	source source
	observations
}

// transitionWatcher names the transitions of a run.
type transitionWatcher struct {
	run *harness.Run
	// byText caches the transition for each text that a broker has reported, and byName holds the
	// distinct ones.
	byText map[reported]*transition
	byName map[string]*transition
	// collector is nil unless the run's features are wanted.
	collector *Collector
}

type reported struct {
	source       source
	text, detail string
}

// WatchTransitions applies the branches to a run that has not started. If collector is not nil, it
// receives what the run reaches after its last branch.
func WatchTransitions(r *harness.Run, branches []sim.Branch, collector *Collector) {
	for _, b := range branches {
		if b.Follow > 0 {
			r.World.RunAt(b.At, func() { r.Follow(b.Follow, b.Quiet) })
		}
	}
	if collector != nil {
		collector.start(r, branches)
	} else if !slices.ContainsFunc(branches, func(b sim.Branch) bool { return b.Event != nil }) {
		return
	}
	w := &transitionWatcher{run: r, collector: collector, byText: map[reported]*transition{},
		byName: map[string]*transition{}}
	r.OnBoot(w.watchShard)
	r.OnResponse(w.watchResponse)
}

func (w *transitionWatcher) watchShard(n *harness.Node, world *env.World) {
	world.Trace = shardTrace{world.Trace, w, n}
	log, observe := world.Log, world.Loop.Observe
	world.Log = func(level env.Level, message string, attrs ...any) {
		log(level, message, attrs...)
		w.pass(n, reported{source: logged, text: message}, "")
	}
	world.Loop.Observe = func(t *task.Task) {
		observe(t)
		w.pass(n, reported{source: taskRuns, text: t.Name()}, "")
	}
}

// shardTrace reports a shard's events, and the probes that it hits.
type shardTrace struct {
	env.Trace
	watcher *transitionWatcher
	node    *harness.Node
}

// Event implements env.Trace.
func (t shardTrace) Event(kind, subject string, a, b int64) {
	t.Trace.Event(kind, subject, a, b)
	t.watcher.pass(t.node, reported{event, kind, internalTopic(subject)}, subject)
}

// Sometimes implements env.Trace.
func (t shardTrace) Sometimes(site string, hit bool) {
	if t.Trace.Sometimes(site, hit); hit {
		t.watcher.pass(t.node, reported{source: probe, text: site}, "")
	}
}

// watchResponse treats the arrival of a response as a transition of its broker, which must keep
// what it has acknowledged.
func (w *transitionWatcher) watchResponse(_ *harness.Actor, call *client.Call, r kmsg.Response,
	_ time.Duration) {
	n := w.run.Cluster.Node(call.Broker())
	if w.run.Shape.Nodes == 1 {
		n = w.run.Cluster.Brokers[0]
	}
	if n == nil {
		return
	}
	what := reported{source: response, text: kmsg.NameForKey(r.Key())}
	var last kafka.ErrorCode // HasCode also passes other fields, but stops at the one that it wants
	if harness.HasCode(r,
		func(code kafka.ErrorCode) bool { last = code; return code != kafka.None }) {
		what.detail = last.String()
	}
	w.pass(n, what, "")
}

// pass handles one transition. topic is the topic that it concerns, if any.
func (w *transitionWatcher) pass(n *harness.Node, what reported, topic string) {
	if !n.Up() || n.Doomed() {
		return
	}
	t := w.byText[what]
	if t == nil {
		name := what.name()
		if t = w.byName[name]; t == nil {
			t = &transition{name: name, source: what.source}
			w.byName[name] = t
		}
		w.byText[what] = t
	}
	n.Passes(t.name)
	if w.collector != nil {
		w.collector.observe(n, t, topic)
	}
}

// name returns the transition's name. Task names may contain numbers and paths, which it omits.
func (r reported) name() string {
	words := strings.Fields(r.text)
	if r.source == taskRuns {
		words = slices.DeleteFunc(words, func(word string) bool {
			return strings.ContainsAny(word, "0123456789/")
		})
	}
	return strings.TrimSpace(string(r.source) + ": " + strings.Join(words, " ") + " " + r.detail)
}

// internalTopic returns subject if it names an internal topic, and otherwise "".
func internalTopic(subject string) string {
	switch subject {
	case kafka.ConsumerOffsetsTopic, kafka.TransactionStateTopic, kafka.ShareGroupStateTopic,
		kafka.MetadataTopic:
		return subject
	}
	return ""
}
