package cluster

import (
	"errors"
	"fmt"

	"odradek/broker"
	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/journal"
	"odradek/core/log"
	"odradek/sim"
	"odradek/sim/exempt"
	"odradek/sim/server"
)

// A broker that halts is restarted automatically, so clients may never notice the halt. Every halt
// must therefore be explained by a fault injected into that node.

// AddHaltCause accepts the halts for which explains returns true, in addition to those that the
// node's disk explains. The reason is never nil.
func (c *Cluster) AddHaltCause(explains func(n *server.Node, reason error) bool) {
	c.haltCauses = append(c.haltCauses, explains)
}

// OnHalt registers f to run when a process halts with a cause. The reason is nil after a clean
// shutdown.
func (c *Cluster) OnHalt(f func(n *server.Node, reason error)) {
	c.haltHooks = append(c.haltHooks, f)
}

// checkHalt fails the run unless an injected fault explains the halt.
func (m *member) checkHalt(reason error) {
	n := m.node
	if !n.Up() || n.Doomed() {
		return // a dying process's calls have no effect and may fail in any way
	}
	if !m.hasHaltCause(reason) {
		const rule = "halt-has-cause"
		actual := fmt.Sprintf("it halts without an injected cause: %v", reason)
		m.cluster.World.FailWith(&sim.Failure{Who: n.Name(), Rule: rule,
			Expected: "A broker halts only because of an injected fault.",
			Reason:   rule + ": " + actual, Came: actual})
		return
	}
	for _, hook := range m.cluster.haltHooks {
		hook(n, reason)
	}
}

// Exemption from halt-has-cause: After a scenario has edited a node's directory, startup may fail
// in any way until the node has served once. The scenario checks the error.
var editedDirectory = exempt.New("edited-directory")

// Rule halt-has-cause: The accepted causes are an I/O error in the same process, corruption, an
// edited directory and a full disk. A campaign adds wrong settings and UnregisterBroker, and lets a
// full disk justify only a failed startup.
func (m *member) hasHaltCause(reason error) bool {
	n := m.node
	if reason == nil {
		return n.WasStopped(n.Incarnations())
	}
	for _, explains := range m.cluster.haltCauses {
		if explains(n, reason) {
			return true
		}
	}
	harm := n.Disk().Harm()
	switch {
	case errors.Is(reason, broker.ErrMetadataHistory):
		return m.cluster.historyWaived
	case errors.Is(reason, broker.ErrMembership) && m.cluster.historyWaived:
		return true
	case broker.IsUnregistered(reason):
		return false // an edit of the node's directory does not explain this
	case errors.Is(reason, env.ErrNoSpace):
		return true
	case errors.Is(reason, env.ErrIO) && harm.Errors > m.errorsAtBoot:
		return true // require a new disk error, as the journal wraps any failure in ErrIO
	case IsCorruption(reason) && (harm.Edits > 0 || harm.Flips > 0):
		return true
	}
	return editedDirectory.Excuses(m.cluster.World, harm.Edits > m.editsSurvived && !n.Serves())
}

// IsCorruption reports whether an error indicates corruption.
func IsCorruption(err error) bool {
	for _, corrupt := range []error{journal.ErrCorrupt, log.ErrCorrupt, batch.ErrCorrupt,
		journal.ErrMissing, broker.ErrMetaProperties, broker.ErrMetadataLog} {
		if errors.Is(err, corrupt) {
			return true
		}
	}
	return false
}
