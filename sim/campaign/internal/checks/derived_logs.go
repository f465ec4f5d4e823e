package checks

import (
	"errors"

	"odradek/core/kafka"
	"odradek/internal/testing/logaudit"
	"odradek/replica"
	"odradek/sim/disk"
	"odradek/sim/internal/disturbance"
)

var (
	// Exemption from V-Log: A .txnindex file may lack entries after its process has run out of space
	// or descriptors, or a call to its disk has hung. A log is not checked while a fault may have
	// corrupted its batches.
	logRule = derivedRule{"V-Log",
		"A replica's leader epochs, producers and transactions are those of its batches."}
	// Exemption from V-Sweeps: Nodes that have had a clock error are skipped.
	sweepsRule = derivedRule{"V-Sweeps",
		"Retention and compaction visit a log by the time that it is due."}
	offlineRule = derivedRule{"offline-has-cause",
		"A log or directory is offline or uncleanable only because of a fault on its node's disks."}
)

var errDirOffline = errors.New("the log directory is offline")

// siteCompared shows the share of the attempts in which a log's files could be compared with it.
const siteCompared = "campaign: a replica is compared with its files"

// watchedLog is a replica and what the last check has read of it.
type watchedLog struct {
	*replica.Replica
	files   logaudit.Files
	checked logVersion
	// recoveredEnd is the log end offset with which the replica was first seen.
	recoveredEnd kafka.Offset
	// since is when the log was first seen with this version. checkpointed is set once the high
	// watermark checkpoint has been compared with it.
	since        kafka.Instant
	checkpointed bool
}

// logVersion changes when a replica needs another check.
type logVersion struct {
	start, end, compacted, synced, highWatermark kafka.Offset
	epoch                                        kafka.LeaderEpoch
	producerBytes                                int64
	retention, compaction                        kafka.Timestamp
}

// logsSearchedMax limits the unchanged logs that one turn passes over.
const logsSearchedMax = 4

// checkNextLog checks the next log that has changed, and returns the work that this took.
func (s *shard) checkNextLog() (work int) {
	for range min(len(s.logs), logsSearchedMax) {
		s.nextLog = (s.nextLog + 1) % len(s.logs)
		l := s.logs[s.nextLog]
		retention, compaction, ok := s.broker.NextSweeps(l.Partition)
		if !ok {
			continue
		}
		s.checkOffline(l.Log.Dir(), errors.Join(l.Log.Failed(), l.Log.Uncleanable()))
		if l.Log.Failed() != nil {
			continue
		}
		now := logVersion{l.Log.LocalStartOffset(), l.Log.LogEndOffset(), l.Log.CompactedEndOffset(),
			l.Log.SyncedEndOffset(), l.HighWatermark(), l.Epoch(), l.Log.ProducerBytes(), retention,
			compaction}
		if now == l.checked {
			s.checkIdleWatermark(l)
			continue
		}
		l.checked = now
		l.since = s.Run.World.Now()
		l.checkpointed = false
		l.files.Work = 0
		s.checkLog(l)
		return l.files.Work
	}
	return 0
}

func (s *shard) checkLog(l *watchedLog) {
	dir := l.Log.Dir()
	on := s.DiskOf(dir)
	isRead := !s.mayBeCorrupt(l) && l.files.Read(on, l.Log)
	s.Run.Sometimes(siteCompared, isRead)
	if !isRead {
		return
	}
	s.report(logRule, dir, l.files.Check(l.Log, l.Replica,
		logaudit.Premises{Replicated: s.Run.Shape.Nodes > 1, ExpiredUpTo: s.expiredUpTo()}))
	if !isDamaged(on) { // a broker rebuilds a corrupt index only when it reads it
		s.report(logRule, dir, l.files.CheckAborted(s.indexedEnd(l, on)))
	}
	if max(l.checked.retention, l.checked.compaction) > s.latest && !s.HadClockError(0) {
		s.report(sweepsRule, dir, l.files.CheckSweeps(l.Log, l.Replica, logaudit.Sweeps{
			Retention: l.checked.retention, Compaction: l.checked.compaction, Now: s.latest,
			Settings: s.settings(l.Topic), ProducerExpirationMs: s.expirationMs}))
	}
}

// mayBeCorrupt reports whether a fault may have garbled the log's batches.
func (n *derivedNode) mayBeCorrupt(l *watchedLog) bool {
	on := n.DiskOf(l.Log.Dir())
	return len(on.FlippedBits())+len(on.BadBlocks()) > 0 ||
		n.Run.Corruption.IsStored(n.Node, l.Partition)
}

// isDamaged reports whether a fault has corrupted or removed any file of a disk.
func isDamaged(on *disk.Disk) bool { return on.Harm().Flips+on.Harm().Edits > 0 }

// indexedEnd returns the offset below which the log's index files must be complete.
func (n *derivedNode) indexedEnd(l *watchedLog, on *disk.Disk) kafka.Offset {
	// Recovery leaves the entries to the first checkpoint.
	isRecovered := l.Log.SyncedEndOffset() <= l.recoveredEnd
	// A checkpoint that cannot write the entries keeps them in memory and in the journal.
	wasUnwritable := on.HungAfter(n.booted) || n.had(disturbance.DiskFull|disturbance.NoDescriptors,
		0)
	if isRecovered || wasUnwritable {
		return 0
	}
	return l.Log.SyncedEndOffset()
}

// checkOffline requires a fault behind a failure, which exempts its subject from most other rules.
func (n *derivedNode) checkOffline(subject string, failure error) {
	if failure == nil || n.LostLogDir {
		return
	}
	if !n.had(disturbance.DiskError, n.booted) && !n.had(disturbance.DiskCorrupt, 0) {
		n.report(offlineRule, subject, failure)
	}
}
