package campaign

import (
	"errors"
	"fmt"
	"slices"

	"odradek/broker"
	"odradek/core/env"
	"odradek/core/journal"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/sim/server"
	"odradek/sim/trace"
)

// node is one broker of a run, and what the run knows of its machine.
type node struct {
	*server.Node
	run *Run
	// startsAtCalm is how often the broker had been started when the faults ended.
	startsAtCalm int
	// booted is when its process began to start.
	booted kafka.Instant
	causes haltCauses
	// endCorrupt is set by recoveryBegins.
	endCorrupt bool
	// journalGone is set once somebody has removed the journals, kafkaHadIt once Apache Kafka has
	// had the log directory after a clean stop.
	journalGone, kafkaHadIt bool
	// journalCut is set once somebody has removed a part of them; see cut_journal.go.
	journalCut bool
	// loading are the partitions whose coordinators read their logs.
	loading []loadingPart
	// coordinates are the partitions that have a coordinator here, who may not know that there is
	// another one by now.
	coordinates []kafka.Partition
	// failsLoads: the first read of each group coordinator may fail. failedLoads are the partitions
	// for which that is decided.
	failsLoads  bool
	failedLoads []kafka.Partition
}

func newNode(r *Run, id kafka.BrokerID) (n *node, err error) {
	n = &node{run: r}
	voters := r.shape.roles.voters
	joins := r.shape.joins || r.shape.roles.brokersJoin && !slices.Contains(voters, id)
	misleading := env.Address("")
	if r.shape.traits.misleads {
		misleading = impostorAddress
	}
	n.Node, err = server.Add(r.world, server.Config{Misleading: misleading,
		ID: id, Cluster: voters, OnlyController: id >= firstControllerID, Joins: joins,
		Shards: r.shape.shards, Settings: r.shape.ownSources(id), Journal: r.shape.journal,
		SegmentsOpen: r.shape.segmentsOpen, Boots: n.boots, Security: r.shape.security()})
	if err != nil {
		return nil, err
	}
	n.KeepsCache = n.keepsCache
	n.checkSources()
	n.checkOddSettings()
	n.Disk().Spare = unguarded
	n.Disk().FileKind, n.Places = fileKindOf, r.shape.places()
	return n, nil
}

// boots is called on every shard before the broker boots there.
func (n *node) boots(w *env.World) {
	if w.Shards.Self() == 0 {
		n.booted, n.causes.errorsAtBoot = n.run.world.Now(), n.Disk().Harm().Errors
		w.Trace.Sometimes(recoveriesCut, n.CutShort() >= 5)
		n.recoveryBegins()
		n.mayMove()
		n.loadingEnds()
		n.coordinates = nil
	}
	w.Lower = n.run.shape.lower
	if n.run.groupRecord != nil {
		w.Trace = loadTrace{w.Trace, n}
	}
	if n.run.shape.nodes > 1 || n.run.shape.transactors > 0 {
		w.Trace = momentTrace{w.Trace, n}
	}
	w.Trace = transitionTrace{w.Trace, n}
	halt := w.Halt
	w.Halt = func(reason error) {
		n.judgeHalt(reason)
		halt(reason)
	}
}

// fail fails the run for what the broker did.
func (n *node) fail(format string, args ...any) {
	n.run.world.Fail(n.Name(), fmt.Sprintf(format, args...))
}

// judgeHalt has a run fail whose broker ends for want of room: a full disk refuses writes and
// nothing else. Only a start may be in vain: with more shards than before, as a journal takes
// more than is kept aside, or when nothing was. A run fails, too, whose broker ends for a file that
// is missing or closed.
func (n *node) judgeHalt(reason error) {
	starts := errors.Is(reason, journal.ErrNoRoom) || !n.Disk().HadAside(n.booted)
	if errors.Is(reason, env.ErrNoSpace) && (errors.Is(reason, broker.ErrLogDirectory) || !starts) {
		n.fail("it ends as the disk is full: %v", reason)
	}
	if !n.Up() || n.Doomed() {
		return // its calls have no effect any more, and may fail in any way
	}
	n.checkHaltCause(reason)
	// No fault takes a file from under a process that runs, or closes one.
	for _, own := range []error{env.ErrNotExist, env.ErrExist, env.ErrClosed, log.ErrClosed} {
		if errors.Is(reason, broker.ErrLogDirectory) && errors.Is(reason, own) {
			n.fail("it ends, and nothing is wrong with its disk: %v", reason)
		}
	}
}

// startsMax is how often a broker may start in a healed world: what a disk did
// before may end a few processes yet, and a cut fault is no reason to loop.
const startsMax = 100

// startsInVain reports whether the broker has started so often, in a world that
// has healed, that it never will.
func (n *node) startsInVain() bool {
	return n.run.calm && n.Incarnations() > n.startsAtCalm+startsMax &&
		!(n.run.shape.bitRot && tellsOfCorruption(n.LastWord()))
}

// checkRest looks for what a broker without clients still holds.
func (n *node) checkRest() {
	if n.Connections() > 0 {
		return // to clients that are gone without a word; what they sent is half a frame
	}
	if held := n.Buffered(); held != 0 {
		n.fail("%d bytes of requests were never released", held)
	}
}

// endBy ends the broker. It comes back by itself, and finds its disk as the run's shape says.
func (n *node) endBy(how ending) {
	r := n.run
	if r.shape.bitRotAtRest > 0 && r.first == nil {
		n.Disk().FlipBit(r.shape.bitRotAtRest)
	}
	r.world.Trace().Alarm(trace.Note{At: r.world.Now(), Who: n.Name(), Kind: "ends by",
		Subject: how.String()})
	stopped := func() { r.await("the broker stops", endPatience, func() bool { return !n.Up() }) }
	switch how {
	case endsWithKill:
		n.Kill()
	case endsWithPowerLoss:
		// The disk has healed, and yet its cache does not outlive the power.
		r.world.Plan().During(n.PowerLoss)
	case endsWithStop:
		n.Stop()
		if r.shape.cutsAfterStop {
			stopped()
			r.world.Plan().During(n.Disk().PowerLoss)
			r.scan.world.Trace.Sometimes(cutAfterStop, true)
		}
	}
	if r.shape.losesJournal {
		stopped()
		if n.cutJournal() {
			return
		}
		n.journalGone = n.Disk().RemoveAll("journal")
		if how == endsWithStop && !n.journalGone {
			n.leftByKafka()
		}
	}
}
