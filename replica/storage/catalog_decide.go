package storage

// startupEvidence is all that startup knows about a replica that the metadata assigns to the node.
type startupEvidence struct {
	// Records is set unless the replica's History is noRecords.
	Records bool
	Home    homeState
	// Copy describes the most complete log that was found, and Place where it is.
	Copy  replicaCopy
	Place copyPlace
	// Trace is set if a directory has the log's State but not its files, or files with its name but
	// no topic ID.
	Trace bool
	// Candidate is set if the replica can become leader without an unclean election.
	Candidate bool
	// Uploaded is set if the partition is tiered or backed up.
	Uploaded bool
	// LossAccepted is set if the operator has applied the remedy for actionUnconfirmed or, if there is
	// no copy, for actionMissing.
	LossAccepted bool
}

// MayHaveRecords reports whether an empty log could hide a loss. The catalogue may be an old one
// from a backup, so only the replica's directory can confirm that it has no records. A replica that
// must catch up before it can lead needs no confirmation. Unless the metadata directory was
// restored, an empty log loses nothing for a replica without known records.
func (e startupEvidence) MayHaveRecords() bool {
	return e.Records || (e.Home != homeOnline && e.Candidate)
}

// homeState is the condition of the log directory in which the replica should be.
type homeState uint8

const (
	// homeOnline means that the directory was recovered, or that the replica is new.
	homeOnline homeState = iota
	// homeFailed means that the directory may be an entry of log.dirs that cannot be read.
	homeFailed
	// homeAbsent means that the directory was removed, replaced or not mounted. It also applies to a
	// replica without recorded records or a log, while any directory is unavailable.
	homeAbsent
)

// replicaCopy classifies a log that was found.
type replicaCopy uint8

const (
	// noCopy means that no directory has a log.
	noCopy replicaCopy = iota
	// emptyCopy is an intact log that ends at offset 0.
	emptyCopy
	// writtenCopy is any other log, even a corrupt one.
	writtenCopy
)

// copyPlace says how a copy relates to the catalogue.
type copyPlace uint8

const (
	// placeRecorded means that the copy is in the recorded directory, or more complete than the one
	// there.
	placeRecorded copyPlace = iota
	// placeMoved means that a recorded move or an operator has put the copy where it is.
	placeMoved
	// placeElsewhere means that nothing explains the copy, so it may be outdated.
	placeElsewhere
)

// startupAction is what startup does with a replica. Only actionOpen keeps an emptyCopy. The
// actions from actionUnconfirmed on leave the replica offline until it is re-replicated or an
// operator acts.
type startupAction uint8

const (
	// actionOpen uses the copy.
	actionOpen startupAction = iota
	// actionCreate starts an empty log.
	actionCreate
	// actionAwaitRepair leaves the replica offline. It is not re-replicated, which could fill other
	// disks.
	actionAwaitRepair
	// actionUnconfirmed means that the recorded directory may have had a newer copy.
	actionUnconfirmed
	// actionLost means that any records are in an absent directory.
	actionLost
	// actionMissing means that the log is gone from a directory that is online.
	actionMissing
)

// decideStartup returns the action for a replica. testdata/decisions.txt lists all cases.
func decideStartup(e startupEvidence) startupAction {
	switch {
	case hasUsableCopy(e):
		return actionOpen
	case e.Home == homeFailed:
		return actionAwaitRepair
	case e.Copy == writtenCopy:
		return actionUnconfirmed
	case e.MayHaveRecords() && e.Home == homeAbsent:
		return actionLost
	case e.Trace:
		return actionMissing
	case !e.Records:
		return actionCreate
	case e.Copy == noCopy && e.LossAccepted && !e.Uploaded:
		return actionCreate
	}
	return actionMissing
}

// hasUsableCopy reports whether there is a copy, and using it hides no loss.
func hasUsableCopy(e startupEvidence) bool {
	switch {
	case e.Copy == noCopy:
		return false
	case !e.MayHaveRecords(), e.Place == placeRecorded:
		return true
	case e.Copy == emptyCopy && e.Uploaded:
		return false // it would reuse the offsets of the bucket's records
	case e.Place == placeMoved:
		return true
	case e.Home == homeFailed:
		return false
	case !e.Candidate:
		return true // it catches up before it can lead
	}
	return e.Copy == writtenCopy && e.LossAccepted
}
