package manifest

import (
	"bytes"
	"fmt"
	"slices"

	"odradek/client/gateway"
)

// previousMax bounds Manifest.Previous. An instance that is this many deployments behind stops.
const previousMax = 32

// Instance is what one instance of an application runs.
type Instance struct {
	Application  string
	Topology     Topology
	Declarations []Declaration
	// Deploys is set if the instance may record its topology and apply its declarations. An instance
	// that is already running only follows the manifest and the cluster.
	Deploys bool
}

// Cluster is an observation of an application's topics and group.
type Cluster struct {
	// Topics describes the topics of the manifest and of the instance. It omits missing topics.
	Topics map[string]gateway.Topic
	// Matched lists, by pattern, the topics that match.
	Matched map[string][]string
	// Needs has the partition counts that the instance requires of its internal topics.
	Needs map[string]Need
	// Committed holds the partitions with a committed offset that refers to the topic in Topics.
	Committed map[gateway.TopicPartition]bool
	// Unread holds the topics whose committed offsets are all 0.
	Unread map[string]bool
	// Unstamped is set if a tool has set one of the committed offsets.
	Unstamped bool
	// Atomic is set if the instance commits state and offsets in one transaction.
	Atomic bool
	// HasData reports whether a changelog has records, or a repartition topic has unprocessed ones.
	HasData func(topic string) bool
	// StartOffsets returns the start position in each partition of a new input, given the name or the
	// pattern that selects it. It returns nil for offset 0.
	StartOffsets func(source, topic string) []int64
}

// Need is the partition count of an internal topic. Keyed is as in Binding.Partitions.
type Need struct{ Partitions, Keyed int32 }

// Plan is the result of Reconcile.
type Plan struct {
	// Err is set if the instance must stop. It wraps ErrIncompatible.
	Err error
	// Stale names a topic whose description is older than the manifest. The plan is then void.
	Stale string
	// Exclusive, if set, says why the group must have been empty before the cluster was observed.
	Exclusive string
	// Next is the manifest that describes the instance and the cluster.
	Next    *Manifest
	Changed bool
	// Warnings describe the consequences of recording Next.
	Warnings []string
}

// reconciler holds the arguments and the partial result of Reconcile.
type reconciler struct {
	Instance
	Cluster
	Plan
	last      *Manifest
	conflicts []Conflict
	// avoidable lists the exclusive changes that a choice would turn into compatible ones.
	avoidable []Conflict
	// adopting is set if no manifest describes the existing state.
	adopting bool
	// started is set if the state shows that the start positions have been used.
	started bool
	used    []Declaration
}

// Reconcile compares an instance and its cluster with the latest manifest. If there is none, last
// is the result of Adopt.
//
// The caller creates the internal topics that are missing, records Plan.Next, replaces the
// discarded topics that the instance uses, and calls Reconcile again until nothing changes.
func Reconcile(last *Manifest, instance Instance, cluster Cluster) Plan {
	r := &reconciler{Instance: instance, Cluster: cluster, last: last}
	r.adopting = last.FormatVersion == 0
	if r.wasResetManually() {
		r.last = &Manifest{Deployment: last.Deployment, Applied: last.Applied, Discarded: last.Discarded}
		r.adopting = true
	}
	r.Next = r.last.Clone()
	r.Next.FormatVersion = formatVersion
	if r.Deploys = r.Deploys || r.adopting; r.Deploys {
		r.deploy()
	} else if !last.Admits(&r.Topology) {
		return Plan{Err: fmt.Errorf("%w: another topology has been deployed as application %q, and "+
			"this one cannot run alongside it; stop this instance", ErrIncompatible, r.Application)}
	}
	r.checkPristine()
	for _, s := range r.Topology.States {
		r.bindState(s)
	}
	for _, s := range r.Topology.States {
		r.checkNeeds(s)
	}
	r.bindInputs()
	r.applyDeclarations()
	if r.Exclusive != "" {
		r.Next.Previous = nil
	}
	if len(r.conflicts) > 0 {
		r.Err = &ConflictError{r.Application, append(r.conflicts, r.avoidable...)}
	}
	r.Changed = !bytes.Equal(r.Next.encode(), last.encode())
	return r.Plan
}

// Admits reports whether an instance of the topology may run under this revision.
func (m *Manifest) Admits(t *Topology) bool {
	hash := t.Hash()
	return m.Topology.Hash() == hash || slices.Contains(m.Previous, hash)
}

// Supersedes reports whether deploying the instance would undo a change of state. Such an instance
// is either a rollback, or has restarted in the middle of a rolling upgrade.
func (m *Manifest) Supersedes(i Instance) bool {
	fresh := func(d Declaration) bool { return !slices.Contains(m.Applied, d) }
	return m.Admits(&i.Topology) && !m.Topology.sameStates(&i.Topology) &&
		!slices.ContainsFunc(i.Declarations, fresh)
}

// wasResetManually reports whether the group and all internal topics were deleted without the
// manifest. The application then has nothing left that a change could affect.
func (r *reconciler) wasResetManually() bool {
	if r.adopting || len(r.Committed) > 0 || len(r.last.Topology.States) == 0 {
		return false
	}
	committedOnce := slices.ContainsFunc(r.last.Topology.Inputs, func(topic string) bool {
		b, _ := r.last.Binding(topic)
		return len(b.Starts) < int(b.Partitions)
	})
	return !slices.ContainsFunc(r.last.Topology.States, func(s State) bool {
		b, _ := r.last.Binding(s.Topic)
		t, exists := r.Topics[s.Topic]
		// A topic that was just created may be missing from a broker's metadata.
		return b.ID == ID{} || b.ID == t.ID || !exists && !committedOnce
	})
}

// deploy records the instance's topology, and compares its state with that of the last one.
func (r *reconciler) deploy() {
	last, next := &r.last.Topology, &r.Topology
	if hash := next.Hash(); r.adopting {
		r.Next.Deployment++
	} else if hash != last.Hash() {
		r.Next.Deployment++
		previous := slices.DeleteFunc(r.Next.Previous, func(h string) bool { return h == hash })
		previous = append(previous, last.Hash())
		r.Next.Previous = previous[max(len(previous)-previousMax, 0):]
	}
	r.Next.Topology = *next
	r.Exclusive = last.regrouping(next)
	resources := slices.Concat(last.Subtopologies...)
	if len(resources) > 0 && next.Overlapping(resources) == 0 && !r.sharesMatch() {
		r.Exclusive = "the topologies share no input, so two applications may be using one ID"
	}
	for _, s := range last.States {
		if updated, kept := next.State(s.Topic); kept {
			r.compareState(s, updated)
		} else if !r.adopting || !slices.Contains(next.Inputs, s.Topic) { // Adopt goes by name
			r.removeState(s)
		}
	}
	for _, s := range next.States {
		if _, known := last.State(s.Topic); !known {
			r.addState(s)
			r.undoDiscard(s)
		}
	}
}

// checkPristine notices a first run whose offsets were lost before the manifest had recorded them.
func (r *reconciler) checkPristine() {
	switch {
	case len(r.Committed) > 0:
		r.Next.Pristine = false
	case r.adopting:
		r.Next.Pristine = !slices.ContainsFunc(r.Topology.States, r.hasData)
	case r.last.Pristine && r.Atomic:
		r.started = slices.ContainsFunc(r.last.Topology.States, r.hasData)
		r.Next.Pristine = !r.started
	}
}

// applyDeclarations records the declarations of a deployment, which ends their effect.
func (r *reconciler) applyDeclarations() {
	for _, d := range r.Declarations {
		if !r.Deploys || slices.Contains(r.Next.Applied, d) {
			continue
		}
		r.Next.Applied = append(r.Next.Applied, d)
		if !r.adopting && !slices.Contains(r.used, d) {
			r.warn("%s has no effect, because it resolves no conflict", d)
		}
	}
}

// undoDiscard handles new state. If a rollback brings it back, the declaration that removed it
// becomes effective again. Otherwise an old instance that restarts at the end of a rolling upgrade
// would keep the new version from ever starting.
func (r *reconciler) undoDiscard(s State) {
	if slices.Contains(r.last.Previous, r.Topology.Hash()) {
		r.Next.Applied = slices.DeleteFunc(r.Next.Applied, func(d Declaration) bool {
			return d.Action == s.discardAction() && d.Name == s.Name
		})
	}
}

// declared reports whether an effective declaration selects the action for a name.
func (r *reconciler) declared(action Action, name string) bool {
	for _, d := range r.Declarations {
		if r.Deploys && d.Action == action && d.Name == name && !slices.Contains(r.last.Applied, d) {
			r.used = append(r.used, d)
			return true
		}
	}
	return false
}

// choice describes a declaration that would resolve a conflict.
func (r *reconciler) choice(effect string, action Action, name string) string {
	text := fmt.Sprintf("%s: add %s to the topology", effect, Declaration{action, name, "<reason>"})
	if slices.ContainsFunc(r.last.Applied,
		func(d Declaration) bool { return d.Action == action && d.Name == name }) {
		text += ", with a reason that no earlier deployment has used"
	}
	return text
}

func (r *reconciler) conflict(subject, difference string, choices ...string) {
	// The first difference of a subject is the cause of the others.
	if !slices.ContainsFunc(r.conflicts, func(c Conflict) bool { return c.Subject == subject }) {
		r.conflicts = append(r.conflicts, Conflict{subject, difference, choices})
	}
}

func (r *reconciler) warn(format string, args ...any) {
	r.Warnings = append(r.Warnings, fmt.Sprintf(format, args...))
}
