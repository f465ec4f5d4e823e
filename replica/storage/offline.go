package storage

import (
	"fmt"

	"odradek/core/kafka"
	"odradek/core/log"
)

// keepOffline records why a replica is offline, for RecoveryError. It returns the new value of
// catalogEntry.Listed.
func (s *Store) keepOffline(f *finding, action startupAction) (listed bool) {
	var err error
	switch {
	case action == actionMissing:
		return s.markMissing(f)
	case action == actionUnconfirmed:
		s.World.Trace.Sometimes("a log is unconfirmed while its directory is absent", true)
		err = f.unconfirmedError()
	case action == actionAwaitRepair:
		err = s.unreadDir().failed
	case f.entry.History == afterBackup:
		err = log.Missing(afterBackupReason)
	case !f.evidence.Records && f.home.IsAssigned():
		err = log.Missing("it has no known records, but only the log directory with directory.id=%s can "+
			"confirm that; mount that disk and add it to log.dirs", kafka.TopicID(f.home))
	case f.home.IsAssigned():
		err = log.Missing("it is in another log directory, the one with directory.id=%s; "+
			"mount that disk and add it to log.dirs", kafka.TopicID(f.home))
	default:
		err = log.Missing("its log directory is gone; restore it and add it to log.dirs")
	}
	s.lost[f.id] = err
	if f.evidence.Copy == writtenCopy {
		f.known.Err = err
	}
	return false
}

const afterBackupReason = "it may have had records since the backup from which the node was " +
	"restored; mount all disks, or restore a newer backup"

// markMissing adds a replica to the missing logs of its directory, so that a shutdown keeps its
// recovery point. It reports whether there is one, whose removal would accept the loss.
func (s *Store) markMissing(f *finding) (listed bool) {
	d := f.trace
	if d == nil {
		d = s.DirByID(f.home)
	}
	miss := func(format string, args ...any) {
		if d.Recovered.WhyMissing(f.id) == nil {
			s.missed[f.id] = true
			d.Recovered.Miss(f.topic.Name, f.id, format, args...)
		}
	}
	name := d.PathOf(f.dirName())
	end := d.recoveryPoint(f.assignedReplica)
	switch {
	case f.trace != nil: // if the trace is a State, recovery has already given the reason
		miss("cannot read partition.metadata in %s; if the directory is a symbolic link, restore its "+
			"target; otherwise write the lines \"version: 0\" and \"topic_id: %s\" to that file to "+
			"recover the records", name, f.topic.ID)
	case f.entry.History == afterBackup:
		miss(afterBackupReason)
	case end > 0:
		miss("the directory %s is missing but had records up to offset %d; restore it", name, end)
		return true
	default:
		miss("the directory %s is missing but had records; restore it", name)
	}
	return false
}

func (f *finding) unconfirmedError() error {
	accept := "create the empty file " + f.best.PathOf(f.confirmationName()) + " and restart"
	if len(f.Replicas) > 1 {
		accept = fmt.Sprintf("elect another replica with `odradek leaders elect --unclean --topic "+
			"%s:%d`, or if none survives, %s", f.topic.Name, f.id.Partition, accept)
	}
	format := "the log directory with directory.id=%s may have a newer copy; mount that disk"
	if f.evidence.Home == homeOnline {
		format = "a newer copy is missing from the log directory with directory.id=%s; restore it"
	}
	return log.Missing(format+", or accept the loss of its records: %s", kafka.TopicID(f.home), accept)
}
