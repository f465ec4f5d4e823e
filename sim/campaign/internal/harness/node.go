package harness

import (
	"errors"
	"fmt"
	"slices"

	"odradek/broker"
	"odradek/core/env"
	"odradek/core/journal"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/sim/campaign/internal/coverage"
	"odradek/sim/campaign/internal/crashpoints"
	"odradek/sim/campaign/internal/shape"
	"odradek/sim/server"
	"odradek/sim/trace"
)

// Node is one broker of a run, and what the run knows of its machine.
type Node struct {
	*server.Node
	Run *Run
	// StartsAtHeal is how often the broker had been started when the faults ended.
	StartsAtHeal int
	// booted is when its process began to start.
	booted     kafka.Instant
	HaltCauses HaltCauses
	// endCorrupt is set by recoveryBegins.
	endCorrupt bool
	// JournalRemoved is set once all journal files have been removed.
	JournalRemoved bool
	// JournalIncomplete is set once somebody has removed a part of them; see
	// corruption/journal_loss.go.
	JournalIncomplete bool
}

func newNode(r *Run, id kafka.BrokerID,
	configure []func(*shape.Shape, *server.Config)) (n *Node, err error) {
	n = &Node{Run: r}
	voters := r.Shape.Roles.Voters
	joins := r.Shape.DynamicQuorum || r.Shape.Roles.BrokersJoin && !slices.Contains(voters, id)
	c := server.Config{
		ID: id, Cluster: voters, OnlyController: id >= shape.FirstControllerID, Joins: joins,
		Shards: r.Shape.Shards, Settings: r.Shape.ConfigSources(id), Journal: r.Shape.Journal,
		SegmentsOpen: r.Shape.SegmentsOpen, Boots: n.boots}
	for _, edit := range configure {
		edit(r.Shape, &c)
	}
	if n.Node, err = server.Add(r.World, c); err != nil {
		return nil, err
	}
	n.Disk().Spare = OutsideChecksum
	n.Disk().FileKind, n.Places = crashpoints.FileKindOf, r.Shape.CrashPoints()
	return n, nil
}

// boots is called on every shard before the broker boots there.
func (n *Node) boots(w *env.World) {
	if w.Shards.Self() == 0 {
		n.booted, n.HaltCauses.errorsAtBoot = n.Run.World.Now(), n.Disk().Harm().Errors
		w.Trace.Sometimes(coverage.RecoveriesInterrupted, n.CutShort() >= 5)
		n.recoveryBegins()
	}
	w.Lower = n.Run.Shape.LowerLimit
	for _, hook := range n.Run.hooks.boot {
		hook(n, w)
	}
	w.Trace = brokerTrace{w.Trace, n}
	halt := w.Halt
	w.Halt = func(reason error) {
		n.judgeHalt(reason)
		halt(reason)
	}
}

// Fail fails the run for what the broker did.
func (n *Node) Fail(format string, args ...any) {
	n.Run.World.Fail(n.Name(), fmt.Sprintf(format, args...))
}

// judgeHalt has a run fail whose broker ends for want of room: a full disk refuses writes and
// nothing else. Only a start may be in vain: with more shards than before, as a journal takes
// more than is kept aside, or when nothing was. A run fails, too, whose broker ends for a file that
// is missing or closed.
func (n *Node) judgeHalt(reason error) {
	starts := errors.Is(reason, journal.ErrNoRoom) || !n.Disk().HadAside(n.booted)
	if errors.Is(reason, env.ErrNoSpace) && (errors.Is(reason, broker.ErrLogDirectory) || !starts) {
		n.Fail("the broker exited because the disk is full: %v", reason)
	}
	if !n.Up() || n.Doomed() {
		return // its calls have no effect any more, and may fail in any way
	}
	n.checkHaltCause(reason)
	// No fault takes a file from under a process that runs, or closes one.
	for _, own := range []error{env.ErrNotExist, env.ErrExist, env.ErrClosed, log.ErrClosed} {
		if errors.Is(reason, broker.ErrLogDirectory) && errors.Is(reason, own) {
			n.Fail("the broker exited although its disk is healthy: %v", reason)
		}
	}
}

// startsMax is how often a broker may start in a healed world: what a disk did
// before may end a few processes yet, and a cut fault is no reason to loop.
const startsMax = 100

// crashLoops reports whether the broker has started so often, in a world that
// has healed, that it never will.
func (n *Node) crashLoops() bool {
	return n.Run.Healed && n.Incarnations() > n.StartsAtHeal+startsMax &&
		!(n.Run.Shape.BitRot && tellsOfCorruption(n.LastWord()))
}

// checkLeaks looks for what a broker without clients still holds.
func (n *Node) checkLeaks() {
	if n.Connections() > 0 {
		return // to clients that are gone without a word; what they sent is half a frame
	}
	if held := n.Buffered(); held != 0 {
		n.Fail("%d bytes of requests were never released", held)
	}
}

// Restart ends the broker. It comes back by itself, and finds its disk as the run's shape says.
func (n *Node) Restart(how shape.Shutdown) {
	r := n.Run
	if r.Shape.BitRotAtRest > 0 {
		n.Disk().FlipBit(r.Shape.BitRotAtRest)
	}
	r.World.Trace().Alarm(trace.Note{At: r.World.Now(), Who: n.Name(), Kind: "ends by",
		Subject: how.String()})
	switch how {
	case shape.Kill:
		n.Kill()
	case shape.PowerLoss:
		// The disk has healed, and yet its cache does not outlive the power.
		r.World.Plan().During(n.PowerLoss)
	case shape.CleanShutdown:
		n.Stop()
		if r.Shape.PowerLossAfterStop {
			n.AwaitDown()
			r.World.Plan().During(n.Disk().PowerLoss)
			r.Sometimes(coverage.PowerLossAfterStop, true)
		}
	}
}

// AwaitDown runs the world until the node's process has exited.
func (n *Node) AwaitDown() {
	n.Run.Await("the broker stops", StepTimeout, func() bool { return !n.Up() })
}

// Violation fails the run because the node has violated a named rule.
func (n *Node) Violation(rule, expected, format string, args ...any) {
	n.Run.Violation(rule, expected, n.Name(), format, args...)
}
