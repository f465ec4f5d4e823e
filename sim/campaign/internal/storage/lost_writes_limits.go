package storage

import (
	"path"
	"slices"
	"strconv"
	"strings"

	"odradek/core/env"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/shape"
	"odradek/sim/disk"
	"odradek/sim/fault"
)

// Two kinds of damage leave a disk in a state that is valid, only older, so that a starting node
// cannot detect them:
//
//   - the loss of a journal's last frame, or of a batch that has bypassed that frame, which looks
//     like a crash before that commit;
//   - a quorum-state whose block still holds an earlier version of the file.
//
// The node then has forgotten an acknowledgement or a vote, which is harmless only while the other
// nodes are available. The workload therefore undoes this damage at startup, except in
// loseJournalEnd.

func isJournal(name string) bool { return shape.FileKindOf(name) == "journal" }

// isJournalEnd reports whether a block belongs to the last frame of a shard's journal.
func isJournalEnd(d *disk.Disk, b disk.BadBlock) bool {
	if !isJournal(b.Name) {
		return false
	}
	shard, _, _ := strings.Cut(b.Name, "-")
	last, _ := d.LastThrough(shard + "-")
	return b.InLastThrough(last)
}

func isQuorumState(b disk.BadBlock) bool {
	return strings.HasPrefix(path.Base(b.Name), "quorum-state")
}

// position is a shard, and the number of journal writes that it had made at some time.
type position struct {
	shard, writes int
}

// noteWrite is called before each write. It counts the journal writes, and gives the bad blocks of
// the previous write their positions.
func (w *LostWrites) noteWrite(name string) {
	for _, b := range w.victim.Disk().BadBlocks()[len(w.positions):] {
		shard := w.shardOf(path.Dir(b.Name))
		w.positions = append(w.positions, position{shard, w.journalWrites[shard]})
	}
	if path.Ext(name) == ".log" && len(w.victim.Shards()) > 0 {
		shard := w.shardOf(path.Dir(name))
		w.segmentSyncs[shard] = w.journalWrites[shard]
	}
	if isJournal(name) {
		prefix, _, _ := strings.Cut(path.Base(name), "-")
		if shard, err := strconv.Atoi(prefix); err == nil {
			w.journalWrites[shard]++
		}
	}
}

// shardOf returns the victim's shard that has a log open. Shard 0 has the metadata log.
func (w *LostWrites) shardOf(dir string) int {
	for i, shard := range w.victim.Shards() {
		for _, r := range shard.Replicas() {
			if r.Log.Dir() == dir {
				return i
			}
		}
	}
	return 0
}

// mayBeInLastCommit reports whether the ith bad block may belong to a batch that has bypassed its
// shard's last frame. Such a batch is synced while that frame is written.
func (w *LostWrites) mayBeInLastCommit(i int, b disk.BadBlock) bool {
	at := w.positions[i]
	return path.Ext(b.Name) == ".log" && w.journalWrites[at.shard] <= at.writes+1
}

// mayBeCheckingLastCommit reports whether the victim is starting, and a batch may have bypassed the
// last frame of a shard. A misdirected write could then damage that batch after onBoot, but before
// recovery reads it.
func (w *LostWrites) mayBeCheckingLastCommit() bool {
	for shard := range len(w.journalWrites) {
		if writes, synced := w.segmentSyncs[shard]; synced && w.journalWrites[shard] <= writes+1 {
			return len(w.victim.Shards()) == 0
		}
	}
	return false
}

// onBoot undoes the undetectable damage before the victim reads its disk.
//
// Limit of acknowledged-kept: The workload lost-writes undoes two kinds of damage that no
// node can detect: a lost part of the last commit, and an earlier version of quorum-state. One run
// in five keeps the former, while all other nodes are running and in sync.
func (w *LostWrites) onBoot(n *harness.Node, world *env.World) {
	if n != w.victim || world.Shards.Self() != 0 || !w.Pending() {
		return
	}
	w.noteWrite("")
	for i, b := range slices.Backward(n.Disk().BadBlocks()) {
		if isQuorumState(b) && b.Stale ||
			!w.lostEnd && (isJournalEnd(n.Disk(), b) || w.mayBeInLastCommit(i, b)) {
			b.Restore()
		} else if isQuorumState(b) {
			w.checker.QuorumStateLost(n.Node)
		} else if shape.FileKindOf(b.Name) == "broker epoch" {
			w.checker.BrokerEpochLost(n.Node)
		}
	}
	w.noteVisible()
	w.backUpMisidentified()
}

// loseJournalEnd cuts the victim's power if it has just lost its last commit and the other nodes
// have everything. It ends all other faults, and the cluster must then lose nothing.
func (w *LostWrites) loseJournalEnd() {
	r, n := w.run, w.victim
	lost := func(b disk.BadBlock) bool { return isJournalEnd(n.Disk(), b) }
	if r.Healed || !slices.ContainsFunc(n.Disk().BadBlocks(), lost) || !w.survivesLoss() {
		return
	}
	r.Sometimes("campaign: a node loses its last commit undetectably", true)
	r.Heal()
	r.WithFaults(n.PowerLoss, fault.NodePowerLoss)
	w.lostEnd = true
	w.checker.DiskRestored(n.Node)
}

// survivesLoss reports whether all nodes serve, and two others have whatever the victim may forget.
func (w *LostWrites) survivesLoss() bool {
	if w.run.Cluster.Any(func(n *harness.Node) bool {
		return len(n.Shards()) == 0 || n.Doomed() || n.WasStopped(n.Incarnations())
	}) {
		return false
	}
	for topic := range w.run.NewestImage().Topics() {
		for _, p := range topic.Partitions() {
			if slices.Contains(p.Replicas, w.victim.ID) && len(p.ISR) < 3 {
				return false
			}
		}
	}
	return w.votersHaveMetadata()
}

// votersHaveMetadata reports whether all other voters run, and have flushed all metadata that any
// node has.
func (w *LostWrites) votersHaveMetadata() bool {
	c := w.run.Cluster
	return !c.Any(func(n *harness.Node) bool {
		own := n.Quorum()
		return n != w.victim && n.IsController() && (own == nil || c.Any(func(other *harness.Node) bool {
			q := other.Quorum()
			return q != nil && q.Log.LogEndOffset() > own.Log.FlushedEndOffset()
		}))
	})
}
