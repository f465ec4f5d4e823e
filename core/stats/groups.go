package stats

import "odradek/core/kafka"

// Groups has the groups that a node coordinates, in a more compact form than samples.
type Groups struct {
	Reported []Group
	// OmittedGroups counts the groups that are not in Reported, and OmittedOffsets the offsets.
	OmittedGroups, OmittedOffsets int64
	// Complete is false if a coordinator could not be read.
	Complete bool
}

// Group has either all offsets of a group or none.
type Group struct {
	ID      string
	Members int
	Offsets []GroupOffset
}

// GroupOffset is a committed offset, or the start offset of a share group. Offset is negative for a
// partition in which the group has not committed.
type GroupOffset struct {
	Topic     string
	Partition kafka.Partition
	// Finished counts the records after Offset that a share group has finished, or is -1 if unknown.
	Finished int32
	Offset   kafka.Offset
	// Lag is -1 if it is unknown.
	Lag int64
}
