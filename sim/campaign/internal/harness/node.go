package harness

import (
	"fmt"
	"slices"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/sim/campaign/internal/shape"
	"odradek/sim/chance"
	"odradek/sim/cluster"
	"odradek/sim/disk"
	"odradek/sim/fault"
	"odradek/sim/server"
)

// Node is one broker of a run, together with the run's record of its machine.
type Node struct {
	*server.Node
	Run *Run
	// StartsAtHeal is the number of startups before the faults ended.
	StartsAtHeal int
	// booted is when the current process started.
	booted     kafka.Instant
	HaltCauses HaltCauses
	// mounted lists the current process's log directories. It is empty for a node without LogDirs.
	mounted []mountedDir
	// unmounted holds the files of the node's disk while it is not mounted; see unmount.go.
	unmounted map[string][]byte
	// MountPoint is the empty directory that stands in for a data disk, or nil. LostLogDir is set
	// once the node has started without one of its disks, which makes that restart unclean.
	MountPoint *disk.Disk
	LostLogDir bool
	// endCorrupt is set if bit rot may have hit the last frame of a journal; see
	// detectUnsealedCorruption.
	endCorrupt bool
	// JournalRemoved is set once all journal files have been removed.
	JournalRemoved bool
	// JournalIncomplete is set once some journal files have been removed; see
	// storage/corruption_journal_loss.go.
	JournalIncomplete bool
}

func (c *Cluster) newNode(r *Run, id kafka.BrokerID,
	configure []func(*shape.Shape, *server.Config)) (n *Node, err error) {
	n = &Node{Run: r}
	voters := r.Shape.Roles.Voters
	joins := r.Shape.DynamicQuorum || r.Shape.Roles.BrokersJoin && !slices.Contains(voters, id)
	config := server.Config{
		ID: id, Cluster: voters, OnlyController: id >= shape.FirstControllerID, Joins: joins,
		Shards: r.Shape.Shards, Settings: r.Shape.ConfigSources(id), Journal: r.Shape.Journal,
		SegmentsOpen: r.Shape.SegmentsOpen, MemoryBytes: r.Shape.MemoryBytes(), Boots: n.onBoot}
	for _, edit := range configure {
		edit(r.Shape, &config)
	}
	if n.Node, err = c.Add(config); err != nil {
		return nil, err
	}
	if draw := chance.New(r.Shape.Seed, "cluster ID"); r.Shape.Nodes > 1 && !joins && draw.OneIn(2) {
		n.ClusterID = "formattedByKafkaTool0A"
	}
	n.JumpsAreErrors = r.Shape.JumpsAreErrors()
	if r.Bucket != nil {
		n.Bucket = r.Bucket.Bucket
	}
	n.Disk().Spare = OutsideChecksum
	n.Disk().Descriptors().OnSegmentOpened = n.checkOpenSegments
	n.Disk().FileKind, n.Places = shape.FileKindOf, r.Shape.CrashPoints()
	return n, nil
}

// onBoot is called on every shard before the broker boots there.
func (n *Node) onBoot(w *env.World) {
	if w.Shards.Self() == 0 {
		n.booted = n.Run.World.Now()
		w.Trace.Sometimes(RecoveriesInterrupted, n.FailedStarts() >= 5)
		n.noteLogDirs()
		n.detectUnsealedCorruption()
	}
	w.Lower = n.Run.Shape.LowerLimit
	for _, hook := range n.Run.hooks.boot {
		hook(n, w)
	}
	w.Trace = siteTrace{w.Trace, n}
}

// Fail fails the run and attributes the failure to the node.
func (n *Node) Fail(format string, args ...any) {
	n.Run.World.Fail(n.Name(), fmt.Sprintf(format, args...))
}

// startsMax limits a broker's startups after healing. Earlier disk faults may still end a few
// processes, but must not cause a crash loop.
const startsMax = 100

// crashLoops reports whether the broker has restarted too often since healing.
func (n *Node) crashLoops() bool {
	return n.Run.Healed && n.Incarnations() > n.StartsAtHeal+startsMax &&
		!(n.Run.Shape.BitRot && cluster.IsCorruption(n.LastWord()))
}

// Restart stops the broker in the given way. It restarts automatically.
func (n *Node) Restart(how shape.Shutdown) {
	r := n.Run
	if r.Shape.BitRotAtRest > 0 {
		r.WithFaults(func() { n.Disk().FlipBit(r.Shape.BitRotAtRest) }, fault.DiskBitRot)
	}
	switch how {
	case shape.Kill:
		n.Kill()
	case shape.PowerLoss:
		// Even a healthy disk loses its cache in a power failure.
		r.World.Plan().During(n.PowerLoss)
	case shape.CleanShutdown:
		n.Stop()
		if r.Shape.PowerLossAfterStop {
			n.AwaitDown()
			for _, d := range n.Disks() {
				r.WithFaults(func() { r.World.Plan().During(d.PowerLoss) }, fault.NodePowerLoss)
			}
			r.Sometimes(PowerLossAfterStop, true)
		}
	}
}

// TakeDown kills the node, which stays down until ComeBack.
func (n *Node) TakeDown() {
	n.KeepDown()
	n.Kill()
}

// AwaitServing runs the world until a process after the given incarnation serves.
func (n *Node) AwaitServing(after int) {
	n.Run.Await(n.Name()+" serves", StepTimeout,
		func() bool { return n.Incarnations() > after && len(n.Shards()) > 0 })
}

// AwaitDown runs the world until the node's process has exited.
func (n *Node) AwaitDown() {
	n.Run.Await("the broker stops", StepTimeout, func() bool { return !n.Up() })
}

// Violation fails the run because the node has violated a named rule.
func (n *Node) Violation(rule, expected, format string, args ...any) {
	n.Run.Violation(rule, expected, n.Name(), format, args...)
}
