package harness

import (
	"errors"
	"slices"
	"strings"

	"odradek/broker"
	"odradek/core/env"
	"odradek/core/journal"
	"odradek/core/log"
	"odradek/sim/disk"
	"odradek/sim/fault"
	"odradek/sim/internal/disturbance"
)

// HaltCauses holds the injected causes of a halt that the node's disk does not record.
type HaltCauses struct {
	// Unregistered is set once an admin has sent UnregisterBroker for the node.
	Unregistered bool
	// Misconfigured is set while a scenario starts the node with a configuration that the node must
	// reject.
	Misconfigured bool
	// SecondHistory is set while nodes without their disks may run a second quorum.
	SecondHistory bool
	// FilesRemoved is set while the node runs without files that it needs.
	FilesRemoved bool
}

// explainsHalt reports whether a client or a scenario has caused a halt.
func (n *Node) explainsHalt(reason error) bool {
	switch {
	case n.HaltCauses.Misconfigured, n.logDirsJustify(reason), n.LostStatesAndCheckpoint(reason):
		return true
	case n.HaltCauses.FilesRemoved && errors.Is(reason, broker.ErrLogDirectory):
		return true
	case errors.Is(reason, broker.ErrMetadataHistory):
		return n.HaltCauses.SecondHistory
	case n.unmounted != nil && errors.Is(reason, broker.ErrMembership):
		return true // the node has bootstrapped a new cluster at a voter's address
	}
	return broker.IsUnregistered(reason) &&
		(n.HaltCauses.Unregistered || lateRegistration.Excuses(n.Run, n.hasLingeringData()))
}

// onHalt checks a halt that has a cause more closely. A full disk should only make the broker
// reject writes. It may make startup fail in just two cases: no space was reserved, or the shard
// count grew, and a new journal needs more than the reserved space. A lack of file descriptors may
// make any startup fail; a real node then retries.
func (n *Node) onHalt(reason error) {
	starts := errors.Is(reason, journal.ErrNoSpace) || n.lackedReserve() ||
		(errors.Is(reason, env.ErrNoDescriptors) && !n.Serves())
	// The cleanup after a rejected write may meet an I/O error, which is reported together with it. A
	// failed journal also wraps ErrIO, so the disk must really have returned one.
	cleanupFailed := errors.Is(reason, env.ErrIO) && n.Had(disturbance.DiskError, n.booted)
	isFull := errors.Is(reason, env.ErrNoSpace) && !cleanupFailed
	if isFull && (errors.Is(reason, broker.ErrLogDirectory) || !starts) {
		n.Fail("the broker exited because the disk is full: %v", reason)
	}
	if broker.IsUnregistered(reason) && n.HaltCauses.Unregistered {
		// The request may be lost or rejected, so it counts as a fault only now.
		n.Run.WithFaults(func() {
			n.Run.World.Trace().Directed.Record(fault.NodeTerminate, n.Name(), "by UnregisterBroker")
		}, fault.NodeTerminate)
	}
	if n.HaltCauses.FilesRemoved {
		return
	}
	// These errors indicate a broker bug, because no other fault removes or closes a running
	// process's files.
	for _, own := range []error{env.ErrNotExist, env.ErrExist, env.ErrClosed, log.ErrClosed} {
		if errors.Is(reason, broker.ErrLogDirectory) && errors.Is(reason, own) {
			n.Fail("the broker exited although its disk is healthy: %v", reason)
		}
	}
}

// LostStatesAndCheckpoint reports whether an error is about a malformed checkpoint, and lost or
// misdirected writes have hit both that file and the saved States. The node needs one of them to
// know where its logs start and end.
func (n *Node) LostStatesAndCheckpoint(reason error) bool {
	isNamed := func(b disk.BadBlock) bool {
		name := strings.TrimSuffix(b.Name, ".tmp")
		return strings.HasSuffix(name, "-offset-checkpoint") && strings.Contains(reason.Error(), name)
	}
	bad := n.Disk().BadBlocks()
	return errors.Is(reason, log.ErrTextFile) && slices.ContainsFunc(bad, IsInSavedStates) &&
		slices.ContainsFunc(bad, isNamed)
}

// IsInSavedStates reports whether a block belongs to the file of the saved States.
func IsInSavedStates(b disk.BadBlock) bool {
	return strings.HasPrefix(b.Name, "odradek.log-states")
}
