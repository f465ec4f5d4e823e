package campaign

import (
	"errors"

	"odradek/broker"
	"odradek/core/env"
)

// A broker that halts is restarted, and clients may never notice. So every halt needs a cause that
// the run has injected into that node.

// haltCauses are the causes that the node's disk does not record.
type haltCauses struct {
	// errorsAtBoot is how many I/O errors the disk had returned to earlier processes.
	errorsAtBoot int
	// unregistered is set once an admin has sent UnregisterBroker for the node.
	unregistered bool
	// misconfigured is set while a scenario starts the node in a way that it has to refuse.
	misconfigured bool
}

// checkHaltCause fails the run unless an injected fault explains the halt.
func (n *node) checkHaltCause(reason error) {
	if !n.hasHaltCause(reason) {
		n.run.breaks("halt-has-cause", "A broker halts only because of an injected fault.", n.Name(),
			"it halts without an injected cause: %v", reason)
	}
}

func (n *node) hasHaltCause(reason error) bool {
	harm := n.Disk().Harm()
	switch {
	case reason == nil:
		return n.WasStopped(n.Incarnations())
	case n.causes.misconfigured:
		return true
	case broker.IsUnregistered(reason):
		return n.causes.unregistered
	case errors.Is(reason, env.ErrNoSpace):
		return true // judgeHalt has the rule for a full disk
	case errors.Is(reason, env.ErrIO) && harm.Errors > n.causes.errorsAtBoot:
		return true // the error alone proves nothing: the journal reports every failure as ErrIO
	case harm.Edits > 0 && !n.Serves():
		return true // the scenario that edited the directory judges the refusal
	}
	return tellsOfCorruption(reason) && (harm.Edits > 0 || harm.Flips > 0)
}
