package storage

import (
	"path"
	"slices"
	"time"

	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/shape"
	"odradek/sim/chance"
	"odradek/sim/disk"
	"odradek/sim/fault"
	"odradek/sim/invariants"
)

// The code in lost_writes_*.go is the workload in which one node has a disk that loses and
// misdirects writes while reporting success.
//
// After the faults, an operator applies the documented remedies: an empty disk, an unclean election
// or a backup. The runs have no bit rot, scenarios or UnregisterBroker, which could leave
// the only copy of committed records on the faulty disk.
//
// The node must repair itself, or refuse to start with an error that names a remedy, and all
// replicas must end up with the same batches. Until then a consumer may receive a valid batch of
// another log; see lost_writes_foreign.go. The damage that no node can detect is listed in
// lost_writes_limits.go. See docs/internals/integrity.md.
//
// The faults affect only file contents, on one node with one log directory. They never affect the
// file system's own metadata.

const (
	// tickTime is the typical interval at which the workload reacts to new damage.
	tickTime = 40 * time.Millisecond
	// faultsPerTickMax limits a burst of faults.
	faultsPerTickMax = 2
	// One run in losesEndOneIn aims at the end of the journal.
	losesEndOneIn = 5
)

// LostWrites injects the faults into one node, the victim, and checks that the cluster recovers.
type LostWrites struct {
	run     *harness.Run
	checker *invariants.Checker
	draw    chance.Stream
	// victim is nil in the runs of other workloads.
	victim *harness.Node
	// odds holds, for each kind of file, the n for which one in n of its writes may fail. 0 means
	// none.
	odds map[string]uint64
	// losesEnd is set if the run aims at the end of the journal; see loseJournalEnd.
	losesEnd bool
	// burst counts the faults since the last tick.
	burst int
	// journalWrites counts the journal writes of each of the victim's shards. positions has an
	// element for each of its bad blocks.
	journalWrites map[int]int
	positions     []position
	// segmentSyncs has each shard's count of journal writes at its last sync of a segment.
	segmentSyncs map[int]int
	// backedUp holds the corrupt ranges for which the operator has provided a backup.
	backedUp map[*log.Corruption]bool
	// restored is set once restoreOfflineLogs has acted.
	restored bool
	// backups are those of the directories that a standalone node may not recognize.
	backups []backup
	// twin is the target of the next write from a twin log, or nil.
	twin *twin
	// twinCRCs has the CRCs of the batches of all twin logs.
	twinCRCs map[uint32]bool
	// mayLackDigests has the names of the segments that no twin may overwrite; see noteTruncation.
	mayLackDigests map[string]bool
	// topicNames has the topics that a tick has seen, for when no node is up.
	topicNames map[kafka.TopicID]string
	// repaired is set once the victim is known to have no damage left.
	repaired bool
	// lostEnd is set once the victim has lost writes undetectably; see lost_writes_limits.go.
	lostEnd bool
}

// NewLostWrites returns the workload of a run. It does nothing unless the shape selects it.
func NewLostWrites(r *harness.Run, checker *invariants.Checker) *LostWrites {
	w := &LostWrites{run: r, checker: checker, draw: chance.New(r.Shape.Seed, "lost writes"),
		odds: map[string]uint64{}, backedUp: map[*log.Corruption]bool{},
		journalWrites: map[int]int{}, segmentSyncs: map[int]int{}, twinCRCs: map[uint32]bool{},
		mayLackDigests: map[string]bool{}, topicNames: map[kafka.TopicID]string{}}
	if r.Shape.Workload == shape.LostWrites {
		w.victim = r.Cluster.Brokers[w.draw.Below(uint64(len(r.Cluster.Brokers)))]
		w.losesEnd = w.draw.OneIn(losesEndOneIn) && r.Shape.Allows(fault.NodePowerLoss) &&
			!w.isStandalone()
		r.Corruption = w
		r.OnBoot(w.onBoot)
		r.OnEvent(w.noteTruncation)
		r.OnResponse(w.spoilForeignBatches)
	}
	return w
}

func (w *LostWrites) isStandalone() bool { return w.run.Shape.Nodes == 1 }

// Pending implements harness.InjectedCorruption.
func (w *LostWrites) Pending() bool { return !w.repaired && len(w.victim.Disk().BadBlocks()) > 0 }

// Affects implements harness.InjectedCorruption.
func (w *LostWrites) Affects(id kafka.TopicPartition) bool {
	dir := log.DirName(w.topicName(id.Topic), id.Partition)
	return w.Pending() && slices.ContainsFunc(w.victim.Disk().BadBlocks(),
		func(b disk.BadBlock) bool { return path.Dir(b.Name) == dir })
}

// topicName returns the name of a topic, which may have been deleted, or "".
func (w *LostWrites) topicName(id kafka.TopicID) string {
	name := w.topicNames[id]
	if t := w.run.NewestImage().TopicByID(id); t != nil {
		name = t.Name
	}
	for _, t := range w.run.Ledger.Topics { // it also has the deleted topics
		if t.ID == id {
			name = t.Name
		}
	}
	return name
}

// Start injects faults until the fault phase ends.
func (w *LostWrites) Start() {
	if w.victim != nil {
		w.victim.Disk().SilentFault = w.decide
		w.tick()
		w.operate()
	}
}

// decide is called for each write that reaches the victim's device.
func (w *LostWrites) decide(name string) (fault.Kind, uint64) {
	r := w.run
	if w.noteWrite(name); r.Healed || w.burst >= faultsPerTickMax || !w.targets(name) {
		return fault.Operation, 0
	}
	for _, kind := range []fault.Kind{fault.DiskMisdirectedWrite, fault.DiskLostWrite} {
		if value, happens := r.World.Plan().Draw(kind, w.victim.Index()); happens {
			if kind == fault.DiskMisdirectedWrite && w.mayBeCheckingLastCommit() {
				r.World.Plan().Void(kind)
				continue
			}
			r.World.Plan().Fired(kind)
			if w.burst++; isJournal(name) && w.losesEnd {
				r.World.RunAt(r.World.Now().Plus(w.draw.Tail(100*time.Microsecond)), w.loseJournalEnd)
			}
			return kind, value
		}
	}
	return fault.Operation, 0
}

// targets reports whether a write to a file may fail. Each run targets half of the kinds of files.
// The journal has by far the most writes and its corruption can stop the node, so it is targeted
// less often.
func (w *LostWrites) targets(name string) bool {
	if isJournal(name) && w.losesEnd {
		return w.draw.OneIn(8) && w.survivesLoss()
	}
	kind := shape.FileKindOf(name)
	odds, known := w.odds[kind]
	if !known {
		draw := chance.New(w.run.Shape.Seed, "lost writes to "+kind)
		switch {
		case isJournal(name):
			odds = [...]uint64{0, 0, 64}[draw.Below(3)]
		case path.Ext(name) == ".log":
			odds = [...]uint64{0, 1, 1, 4}[draw.Below(4)]
		default:
			odds = [...]uint64{0, 0, 1, 8}[draw.Below(4)]
		}
		w.odds[kind] = odds
	}
	return odds > 0 && w.draw.OneIn(odds)
}

// tick exposes recent damage, most often by evicting the page cache.
func (w *LostWrites) tick() {
	r, n := w.run, w.victim
	if r.Healed {
		return
	}
	for topic := range r.NewestImage().Topics() {
		w.topicNames[topic.ID] = topic.Name
	}
	w.stepTwin()
	if w.burst > 0 {
		switch w.burst = 0; w.draw.Below(8) {
		case 0:
			r.WithFaults(n.PowerLoss, fault.NodePowerLoss)
		case 1, 2, 3, 4, 5:
			r.WithFaults(n.Disk().EvictAll, fault.DiskEvict)
		}
		w.noteVisible()
	}
	r.World.RunAt(r.World.Now().Plus(tickTime+w.draw.Tail(tickTime)), w.tick)
}

func (w *LostWrites) noteVisible() {
	w.run.Sometimes("campaign: a lost or misdirected write becomes visible",
		slices.ContainsFunc(w.victim.Disk().BadBlocks(), disk.BadBlock.Visible))
}
