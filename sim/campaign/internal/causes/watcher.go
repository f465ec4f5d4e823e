package causes

import (
	"fmt"
	"sort"

	"odradek/broker"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/internal/disturbance"
)

// watcher checks the rules for one run.
type watcher struct {
	*ControlPlane
	processes map[*harness.Node]*process
	// epoch is the highest quorum epoch, and newest the latest metadata, that any node has had.
	epoch  kafka.LeaderEpoch
	newest *image.Image
	// appended records when the metadata log first reached each of its end offsets.
	appended   []growth
	partitions map[kafka.TopicPartition]*partition
}

// process describes a node's current or last process.
type process struct {
	booted kafka.Instant
	// settings is nil until the node has first joined the quorum.
	settings *config.Cluster
	// unassigned includes the removals by earlier processes.
	unassigned []unassignment
}

type growth struct {
	end kafka.Offset
	at  kafka.Instant
}

// Watch checks a cluster for the rest of the run. Call it before the nodes boot.
func Watch(r *harness.Run) {
	if r.Shape.Nodes < 2 {
		return
	}
	w := &watcher{ControlPlane: WatchControlPlane(r), newest: image.Empty(),
		processes: map[*harness.Node]*process{}, partitions: map[kafka.TopicPartition]*partition{}}
	for _, n := range r.Cluster.All {
		w.processes[n] = &process{}
	}
	r.OnBoot(func(n *harness.Node, world *env.World) {
		logs := &shardLogs{watcher: w, node: n, index: world.Shards.Self()}
		n.AfterTurn(logs.index, logs.scan)
		if p := w.processes[n]; logs.index == 0 {
			p.booted = w.now()
			n.AfterTurn(0, func() { w.afterTurn(n, p) })
		}
	})
	r.OnEvent(func(n *harness.Node, kind, subject string) {
		switch kind {
		case broker.ISRChanges:
			w.noteProposals(n)
		case unassignedEvent:
			p := w.processes[n]
			p.unassigned = append(p.unassigned, unassignment{subject, w.now()})
		case replacedEvent:
			w.checkReplacement(n, subject)
		}
	})
}

func (w *watcher) now() kafka.Instant { return w.run.World.Now() }

// afterTurn checks what a turn of a node's first shard has changed.
func (w *watcher) afterTurn(n *harness.Node, p *process) {
	q := n.Quorum()
	if q == nil || n.Doomed() {
		return
	}
	p.settings = q.Cluster
	if q.Epoch() > w.epoch {
		w.checkQuorumElection(n, q.Epoch())
		w.epoch = q.Epoch()
	}
	if last := len(w.appended) - 1; q.Leads() &&
		(last < 0 || q.Log.LogEndOffset() > w.appended[last].end) {
		w.appended = append(w.appended, growth{q.Log.LogEndOffset(), w.now()})
	}
	if shards := n.Shards(); len(shards) > 0 &&
		shards[0].Metadata().Provenance().LastOffset > w.newest.Provenance().LastOffset {
		c := change{watcher: w, before: w.newest, after: shards[0].Metadata(), settings: p.settings,
			decided: w.appendedAt(w.newest.Provenance().LastOffset + 1)}
		w.newest = c.after
		c.checkBrokers()
		c.checkPartitions()
	}
}

// appendedAt returns when a quorum leader first appended a metadata record at an offset.
func (w *watcher) appendedAt(offset kafka.Offset) kafka.Instant {
	i := sort.Search(len(w.appended), func(i int) bool { return w.appended[i].end > offset })
	if i == len(w.appended) {
		return w.now()
	}
	return w.appended[i].at
}

// change is the difference between two consecutive metadata images.
type change struct {
	*watcher
	before, after *image.Image
	settings      *config.Cluster
	// decided is when the controller appended the first record. The commit may be much later.
	decided kafka.Instant
}

// since returns the disturbances from an instant until now.
func (w *watcher) since(from kafka.Instant, kinds disturbance.Kind,
	subjects ...disturbance.Subject) disturbance.Entries {
	return w.ledger.During(from, w.now(), kinds, subjects...)
}

// rule is a named guarantee.
type rule struct{ name, expected string }

// fail reports a degradation of n, with the disturbances that were too few to explain it. The
// message begins with the node's name, which format continues.
func (w *watcher) fail(r rule, n *harness.Node, found disturbance.Entries, format string,
	args ...any) {
	name := func(index int) string { return w.run.World.Nodes()[index].Name() }
	n.Violation(r.name, r.expected, "%s %s; recent faults on the nodes and links involved: %s",
		n.Name(), fmt.Sprintf(format, args...), found.Describe(name))
}
