package storage

import (
	"slices"

	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/image"
)

// Startup may find a log in one directory while the metadata assigns the replica to another
// directory, which is absent. The log that was found is outdated if its disk was restored from a
// backup, or if its disk was absent while the replica was recreated. But it is the only copy if the
// replica had just moved. These cases cannot be distinguished without the absent directory, so the
// log is unconfirmed: it stays in place and offline.
//
// An operator confirms the log by creating a file in the log's directory. The file's name is
// lostDirPrefix followed by the absent directory's ID, so the file has no effect if another
// directory is lost later.
const lostDirPrefix = "odradek.lost-"

// isUnconfirmed reports whether this replica could become leader with the log that was found,
// although an absent directory may hold a newer copy. It is false for a deliberate replacement: a
// log that an operator has put here, or whose directory has a new ID.
func (d *Dir) isUnconfirmed(known *log.RecoveredLog, p *image.Partition) bool {
	s := d.store
	assigned := p.Directory(s.Node.NodeID)
	return assigned.IsAssigned() && !s.isRecovered(assigned) && s.isCandidate(p) &&
		!known.Adopted() && d.mayHaveKeptID()
}

// mayHaveKeptID reports whether the directory may have had its current ID before this startup. That
// is so if the inventory lists the ID, or if the inventory is lost or missing.
func (d *Dir) mayHaveKeptID() bool {
	s := d.store
	return s.IsInventoryLost() || s.inventory.text == "" && len(s.All) > 1 ||
		slices.ContainsFunc(s.inventory.entries, func(e inventoryEntry) bool { return e.id == d.ID })
}

// checkConfirmed returns why a replica's only recovered log must stay offline, or nil.
func (d *Dir) checkConfirmed(known *log.RecoveredLog, r assignedReplica) error {
	if !d.isUnconfirmed(known, r.Partition) {
		return nil
	}
	absent := kafka.TopicID(r.dir).String()
	name := known.Dir + "/" + lostDirPrefix + absent
	if file, err := d.Disk.Open(name); err == nil {
		_ = file.Close() // the file was only opened, so an error is harmless
		return nil
	}
	d.store.World.Trace.Sometimes("a log is unconfirmed while its directory is absent", true)
	accept := "create the empty file " + d.PathOf(name) + " and restart"
	if len(r.Replicas) > 1 {
		accept = "elect another replica with odradek leaders elect --unclean, or if none survives, " +
			accept
	}
	return log.Missing("the log directory with directory.id=%s may have a newer copy; mount that "+
		"disk, or accept the loss of its records: %s", absent, accept)
}
