package storage

import (
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker"
	"odradek/core/journal"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/task"
	"odradek/replica"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/disk"
)

const (
	// operateEvery is the interval at which the operator inspects the victim.
	operateEvery = 5 * time.Millisecond
	// failedStartsMin is the number of failed startups after which the operator intervenes.
	failedStartsMin = 3
	// reportTime is enough for running brokers to report their logs to the controller.
	reportTime = time.Second
)

// operate applies the documented remedies for the damage that the victim cannot repair by itself,
// from the end of the faults until the victim is repaired.
func (w *LostWrites) operate() {
	if w.repaired {
		return
	}
	if w.run.Healed {
		w.replaceDisk()
		w.run.Maintain(w.restoreOfflineLogs)
		w.run.Maintain(w.restoreMisidentified)
		w.run.Maintain(w.provideBackups)
	}
	w.run.World.RunAt(w.run.World.Now().Plus(operateEvery), w.operate)
}

// replaceDisk empties the victim's disk if the victim keeps refusing to start. A standalone node
// gets a backup instead.
func (w *LostWrites) replaceDisk() {
	r, n := w.run, w.victim
	if n.Serves() || n.Up() || n.LastWord() == nil ||
		min(n.FailedStarts(), n.Incarnations()-n.StartsAtHeal) < failedStartsMin {
		return
	}
	n.KeepDown()
	if !w.isStandalone() && (r.QuorumLeader() == nil || !w.votersHaveMetadata()) {
		return
	}
	if !w.justifiesFailedStart(n.LastWord()) {
		n.Violation("IL-StartsAfterLostWrites", "Only a corrupt journal or meta.properties, a log "+
			"that cannot be replayed, or the loss of both the saved States and a checkpoint keeps a node "+
			"from starting.", "it exits with: %v", n.LastWord())
	}
	if w.isStandalone() {
		r.Maintain(w.restoreBackup)
		return
	}
	r.Sometimes("campaign: a disk is replaced after lost writes", true)
	w.checker.DiskLost(n.Node)
	r.Maintain(func() { n.RestoreFiles(nil) })
	n.Note("loses", "its disk")
	n.StartsAtHeal = n.Incarnations()
	n.ComeBack()
	var operator *harness.Actor
	operator = r.AddAuxiliary("recovery-operator", func(t *task.Task) {
		for !w.repaired {
			if t.Sleep(reportTime); !r.Cluster.Any(func(n *harness.Node) bool { return !n.Serves() }) {
				t.Sleep(reportTime)
				w.electUncleanly(t, operator)
			}
		}
		operator.Client.Close()
	})
}

// restoreBackup undoes all lost and misdirected writes, and starts the victim.
func (w *LostWrites) restoreBackup() {
	n := w.victim
	d := n.Disk()
	for _, b := range slices.Backward(d.BadBlocks()) {
		if intended := d.Intended(b.Name); path.Ext(b.Name) == ".log" && intended != nil {
			d.Put(b.Name, intended) // the block may have been extended since
		}
		b.Restore()
	}
	n.StartsAtHeal = n.Incarnations()
	n.ComeBack()
}

// restoreOfflineLogs restores the backup of a standalone node if a damaged log is offline.
func (w *LostWrites) restoreOfflineLogs() {
	for _, shard := range w.victim.Shards() {
		for _, own := range shard.Replicas() {
			failed := own.Log.Failed()
			if w.isStandalone() && !w.restored && failed != nil && w.justifiesFailedStart(failed) {
				w.restored = true
				w.victim.TakeDown()
				w.restoreBackup()
				return
			}
		}
	}
}

// electUncleanly requests an unclean election for each partition whose only candidate was on the
// replaced disk. The ELR is empty if the other replicas were fenced when the partition was created.
func (w *LostWrites) electUncleanly(t *task.Task, operator *harness.Actor) {
	request := kmsg.NewPtrElectLeadersRequest()
	request.SetVersion(2)
	request.ElectionType, request.TimeoutMillis = 1, harness.AdminTimeoutMillis
	for topic := range w.run.NewestImage().Topics() {
		var offline []int32
		for i, p := range topic.Partitions() {
			if p.Leader == kafka.NoBroker && len(p.ELR) == 0 && w.isWholeISR(p.ISR) {
				offline = append(offline, int32(i))
				w.checker.UncleanElectionRequested(
					kafka.TopicPartition{Topic: topic.ID, Partition: kafka.Partition(i)}, p.LeaderEpoch)
			}
		}
		if offline != nil {
			request.Topics = append(request.Topics,
				kmsg.ElectLeadersRequestTopic{Topic: topic.Name, Partitions: offline})
		}
	}
	if request.Topics != nil {
		w.run.Sometimes("campaign: an unclean election follows a replaced disk", true)
		operator.Call(t, request)
	}
}

func (w *LostWrites) isWholeISR(isr []kafka.BrokerID) bool {
	return slices.Equal(isr, []kafka.BrokerID{w.victim.ID})
}

// justifiesFailedStart reports whether a startup error is about a file that a fault has hit.
func (w *LostWrites) justifiesFailedStart(reason error) bool {
	return slices.ContainsFunc(w.victim.Disk().BadBlocks(), func(b disk.BadBlock) bool {
		switch {
		case errors.Is(reason, journal.ErrCorrupt), errors.Is(reason, journal.ErrMissing):
			return path.Dir(b.Name) == "journal"
		case w.victim.LostStatesAndCheckpoint(reason):
			return true
		case errors.Is(reason, broker.ErrMetaProperties):
			return strings.HasPrefix(b.Name, "meta.properties")
		case errors.Is(reason, broker.ErrMetadataLog) && w.isStandalone():
			return path.Dir(b.Name) == log.DirName(kafka.MetadataTopic, 0)
		}
		return errors.Is(reason, log.ErrCorrupt) && path.Ext(b.Name) == ".log" &&
			strings.Contains(reason.Error(), path.Dir(b.Name))
	})
}

// provideBackups supplies a stray for each corrupt range of which the victim has the only copy.
func (w *LostWrites) provideBackups() {
	d := w.victim.Disk()
	for _, shard := range w.victim.Shards() {
		for id, own := range shard.Replicas() {
			for _, c := range own.Log.Corruptions() {
				if w.backedUp[c] || !w.isOnlyCopy(own, c) {
					continue
				}
				w.backedUp[c] = true
				stray := fmt.Sprintf("%.200s-%d.backup%d-stray/", own.Topic, id.Partition, len(w.backedUp))
				d.Put(stray+path.Base(c.File), d.Intended(c.File))
				d.Put(stray+"partition.metadata", fmt.Appendf(nil, "version: 0\ntopic_id: %s", id.Topic))
				w.run.Sometimes("campaign: a backup repairs a lost write", true)
			}
		}
	}
}

// isOnlyCopy reports whether the victim is a partition's only ISR member, and no other replica can
// supply a corrupt range: their logs end before it, or compaction may have changed it.
func (w *LostWrites) isOnlyCopy(own *replica.Replica, c *log.Corruption) bool {
	if w.isStandalone() {
		return true
	}
	if !own.Leads() || !w.isWholeISR(own.ISR()) {
		return false
	}
	for _, n := range w.run.Cluster.Brokers {
		other := n.Replica(own.Topic, own.Partition.Partition)
		if n != w.victim && (!n.Serves() ||
			other != nil && other.Log.LogEndOffset() >= c.End && !w.isCompacted(own)) {
			return false
		}
	}
	return true
}

// rewriteJournalBase applies the remedy for a corrupt journal base that has no copy to repair it
// from: a restart with a clean shutdown.
func (w *LostWrites) rewriteJournalBase() {
	n := w.victim
	if slices.ContainsFunc(n.Disk().BadBlocks(), func(b disk.BadBlock) bool {
		return strings.HasPrefix(b.Name, "journal/base") && b.Visible()
	}) {
		n.KeepDown()
		w.run.Maintain(n.Stop)
		n.AwaitDown()
		n.ComeBack()
	}
}
