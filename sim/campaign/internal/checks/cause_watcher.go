package checks

import (
	"fmt"
	"sort"
	"strings"

	"odradek/broker"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/internal/disturbance"
)

// The code in cause_*.go requires an injected fault or an operator's action behind every
// degradation of a cluster. Clients retry, so their history does not show a needless election or
// ISR shrink.
//
//	isr-shrink-has-cause       cause_partitions.go, cause_lag.go
//	election-has-cause         cause_partitions.go, cause_quorum.go
//	fencing-has-cause          cause_fencing.go
//	re-replication-has-cause   cause_logs.go
//
// One degradation may cause another: a fenced broker leaves its ISRs, and only the fencing needs a
// fault. cause_timeout.go decides whether faults have lasted long enough to matter.
//
// This code only observes: it reads the nodes' state after each turn, and the faults from
// sim/internal/disturbance.

// causeWatcher checks the rules for one run.
type causeWatcher struct {
	*ControlPlane
	processes map[*harness.Node]*causeProcess
	// epoch is the highest quorum epoch, and newest the latest metadata, that any node has had.
	epoch  kafka.LeaderEpoch
	newest *image.Image
	// appended records when the metadata log first reached each of its end offsets.
	appended   []growth
	partitions map[kafka.TopicPartition]*causePartition
}

// causeProcess describes a node's current or last process.
type causeProcess struct {
	booted kafka.Instant
	// starting is its last turn before it completed startup.
	starting kafka.Instant
	// settings is nil until the node has first joined the quorum.
	settings *config.Cluster
	// unassigned includes the removals by earlier processes.
	unassigned []unassignment
}

type growth struct {
	end kafka.Offset
	at  kafka.Instant
}

// WatchCauses checks a cluster for the rest of the run. Call it before the nodes boot.
func WatchCauses(r *harness.Run) {
	if r.Shape.Nodes < 2 {
		return
	}
	w := &causeWatcher{ControlPlane: WatchControlPlane(r), newest: image.Empty(),
		processes:  map[*harness.Node]*causeProcess{},
		partitions: map[kafka.TopicPartition]*causePartition{}}
	for _, n := range r.Cluster.All {
		w.processes[n] = &causeProcess{}
	}
	r.OnBoot(func(n *harness.Node, world *env.World) {
		logs := &shardLogs{causeWatcher: w, node: n, index: world.Shards.Self()}
		n.AfterTurn(logs.index, logs.scan)
		if p := w.processes[n]; logs.index == 0 {
			p.booted = w.now()
			n.AfterTurn(0, func() { w.afterTurn(n, p) })
		}
	})
	r.OnEvent(func(n *harness.Node, e harness.Event) {
		switch e.Kind {
		case broker.ISRChanges:
			w.noteProposals(n)
		case setAsideEvent:
			e.Subject = e.Subject[:strings.LastIndexByte(e.Subject, '-')]
			fallthrough
		case unassignedEvent:
			p := w.processes[n]
			p.unassigned = append(p.unassigned, unassignment{e.Subject, w.now()})
		case replacedEvent:
			w.checkReplacement(n, e.Subject)
		}
	})
}

func (w *causeWatcher) now() kafka.Instant { return w.run.World.Now() }

// afterTurn checks what a turn of a node's first shard has changed.
func (w *causeWatcher) afterTurn(n *harness.Node, p *causeProcess) {
	if !n.Serves() {
		p.starting = w.now()
	}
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
		c := change{causeWatcher: w, before: w.newest, after: shards[0].Metadata(),
			settings: p.settings,
			decided:  w.appendedAt(w.newest.Provenance().LastOffset + 1)}
		w.newest = c.after
		c.checkBrokers()
		c.checkPartitions()
	}
}

// appendedAt returns when a quorum leader first appended a metadata record at an offset.
func (w *causeWatcher) appendedAt(offset kafka.Offset) kafka.Instant {
	i := sort.Search(len(w.appended), func(i int) bool { return w.appended[i].end > offset })
	if i == len(w.appended) {
		return w.now()
	}
	return w.appended[i].at
}

// change is the difference between two consecutive metadata images.
type change struct {
	*causeWatcher
	before, after *image.Image
	settings      *config.Cluster
	// decided is when the controller appended the first record. The commit may be much later.
	decided kafka.Instant
}

// since returns the disturbances from an instant until now.
func (w *causeWatcher) since(from kafka.Instant, kinds disturbance.Kind,
	subjects ...disturbance.Subject) disturbance.Entries {
	return w.ledger.During(from, w.now(), kinds, subjects...)
}

// causeRule is a named guarantee.
type causeRule struct{ name, expected string }

// fail reports a degradation of n, with the disturbances that were too few to explain it. The
// message begins with the node's name, which format continues.
func (w *causeWatcher) fail(r causeRule, n *harness.Node, found disturbance.Entries, format string,
	args ...any) {
	name := func(index int) string { return w.run.World.Nodes()[index].Name() }
	n.Violation(r.name, r.expected, "%s %s; recent faults on the nodes and links involved: %s",
		n.Name(), fmt.Sprintf(format, args...), found.Describe(name))
}
