package catalog

// Evidence is all that startup knows about a replica that the metadata assigns to the node.
type Evidence struct {
	// Records is set unless the replica's History is NoRecords.
	Records bool
	Home    Home
	// Copy describes the most complete log that was found, and Place where it is.
	Copy  Copy
	Place Place
	// Trace is set if a directory has the log's State but not its files, or files with its name but
	// no topic ID.
	Trace bool
	// Candidate is set if the replica can become leader without an unclean election.
	Candidate bool
	// Uploaded is set if the partition is tiered or backed up.
	Uploaded bool
	// LossAccepted is set if the operator has applied the remedy for Unconfirmed or, if there is no
	// copy, for Missing.
	LossAccepted bool
}

// MayHaveRecords reports whether an empty log could hide a loss. The catalogue may be an old one
// from a backup, so only the replica's directory can confirm that it has no records. A replica that
// must catch up before it can lead needs no confirmation.
func (e Evidence) MayHaveRecords() bool {
	return e.Records || (e.Home != HomeOnline && e.Candidate)
}

// Home is the condition of the log directory in which the replica should be.
type Home uint8

const (
	// HomeOnline means that the directory was recovered, or that the replica is new.
	HomeOnline Home = iota
	// HomeFailed means that the directory may be an entry of log.dirs that cannot be read.
	HomeFailed
	// HomeAbsent means that the directory was removed, replaced or not mounted. It also applies to a
	// replica without recorded records or a log, while any directory is unavailable.
	HomeAbsent
)

// Copy classifies a log that was found.
type Copy uint8

const (
	// NoCopy means that no directory has a log.
	NoCopy Copy = iota
	// EmptyCopy is an intact log that ends at offset 0.
	EmptyCopy
	// WrittenCopy is any other log, even a corrupt one.
	WrittenCopy
)

// Place says how a copy relates to the catalogue.
type Place uint8

const (
	// Recorded means that the copy is in the recorded directory, or more complete than the one there.
	Recorded Place = iota
	// Moved means that a recorded move or an operator has put the copy where it is.
	Moved
	// Elsewhere means that nothing explains the copy, so it may be outdated.
	Elsewhere
)

// Action is what startup does with a replica. Only Open keeps an EmptyCopy. The actions from
// Unconfirmed on leave the replica offline until it is re-replicated or an operator acts.
type Action uint8

const (
	// Open uses the copy.
	Open Action = iota
	// Create starts an empty log.
	Create
	// AwaitRepair leaves the replica offline. It is not re-replicated, which could fill other disks.
	AwaitRepair
	// Unconfirmed means that the recorded directory may have had a newer copy.
	Unconfirmed
	// Lost means that any records are in an absent directory.
	Lost
	// Missing means that the log is gone from a directory that is online.
	Missing
)

// Decide returns the action for a replica. testdata/decisions.txt lists all cases.
func Decide(e Evidence) Action {
	switch {
	case isUsable(e):
		return Open
	case e.Home == HomeFailed:
		return AwaitRepair
	case e.Copy == WrittenCopy:
		return Unconfirmed
	case e.MayHaveRecords() && e.Home == HomeAbsent:
		return Lost
	case e.Trace:
		return Missing
	case !e.Records:
		return Create
	case e.Copy == NoCopy && e.LossAccepted && !e.Uploaded:
		return Create
	}
	return Missing
}

// isUsable reports whether there is a copy, and using it hides no loss.
func isUsable(e Evidence) bool {
	switch {
	case e.Copy == NoCopy:
		return false
	case !e.MayHaveRecords(), e.Place == Recorded:
		return true
	case e.Copy == EmptyCopy && e.Uploaded:
		return false // it would reuse the offsets of the bucket's records
	case e.Place == Moved:
		return true
	case e.Home == HomeFailed:
		return false
	case !e.Candidate:
		return true // it catches up before it can lead
	}
	return e.Copy == WrittenCopy && e.LossAccepted
}
