package checks

import (
	"errors"

	"odradek/core/kafka"
	"odradek/replica"
	"odradek/sim/disk"
	"odradek/sim/exempt"
	"odradek/sim/internal/disturbance"
	"odradek/sim/logaudit"
)

var (
	// Limit of V-Log: A log is not checked while one of its replicas has a corrupt batch.
	logRule = derivedRule{"V-Log",
		"A replica's leader epochs, producers and transactions are those of its batches."}
	sweepsRule = derivedRule{"V-Sweeps",
		"Retention and compaction visit a log by the time that it is due."}
	offlineRule = derivedRule{"offline-has-cause",
		"A log or directory is offline or uncleanable only because of a fault on its node's disks."}
)

var (
	// Exemption from V-Log: A .txnindex file may lack entries after its process has run out of space
	// or descriptors, or a call to its disk has hung. The checkpoint keeps them in memory and in the
	// journal.
	unwritableIndex = exempt.New("unwritable-index")
	// Exemption from V-Log: The indexes and checkpoints of a damaged replica may be wrong, because a
	// broker rebuilds them only when it reads them. The replica may also be offline.
	corruptFiles = exempt.New("damaged-files")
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
	timers       timersChecked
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
	isRead := !on.Garbled(dir) && !s.Run.Corruption.Affects(l.Partition) &&
		l.files.Read(on, l.Log)
	s.Run.Sometimes(siteCompared, isRead)
	if !isRead {
		return
	}
	s.report(logRule, dir, l.files.Check(l.Log, l.Replica, s.premises()))
	s.checkTimers(l)
	indexed := l.Log.SyncedEndOffset()
	if indexed <= l.recoveredEnd {
		indexed = 0 // recovery leaves the entries of the transaction index to the first checkpoint
	}
	err := l.files.CheckAborted(indexed)
	if err != nil && unwritableIndex.Excuses(s.Run, s.wasUnwritable(on)) {
		err = l.files.CheckAborted(0)
	}
	s.reportUnlessCorrupt(logRule, dir, err)
	if max(l.checked.retention, l.checked.compaction) > s.latest {
		s.report(sweepsRule, dir, l.files.CheckSweeps(l.Log, l.Replica, logaudit.Sweeps{
			Retention: l.checked.retention, Compaction: l.checked.compaction, Now: s.latest,
			Settings: s.settings(l.Topic), ProducerExpirationMs: s.expirationMs}))
	}
}

// reportUnlessCorrupt is report for the files of a replica.
func (n *derivedNode) reportUnlessCorrupt(r derivedRule, dir string, err error) {
	if err != nil && !corruptFiles.Excuses(n.Run, n.MayHaveLostData(dir)) {
		n.report(r, dir, err)
	}
}

// wasUnwritable reports whether a checkpoint may have been unable to write an index.
func (n *derivedNode) wasUnwritable(on *disk.Disk) bool {
	return on.HungAfter(n.booted) || n.Had(disturbance.DiskFull|disturbance.NoDescriptors, 0)
}

// checkOffline requires a fault behind a failure, which exempts its subject from most other rules.
func (n *derivedNode) checkOffline(subject string, failure error) {
	if failure != nil && !n.Had(disturbance.DiskError, n.booted) {
		n.reportUnlessCorrupt(offlineRule, subject, failure)
	}
}
