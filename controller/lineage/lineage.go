package lineage

import (
	"errors"
	"slices"

	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
)

// ErrMetadataHistory is wrapped when a node stops because the quorum leader has a different
// history.
var ErrMetadataHistory = errors.New("the quorum has another metadata history")

// These bound the size of a Lineage.
const (
	directoriesMax = 64
	topicsMax      = 8
	nodesMax       = 64
)

// Lineage describes a committed prefix of a metadata log.
type Lineage struct {
	// Last identifies the last batch of the prefix. Every later leader of the same history has that
	// batch. Its timestamp distinguishes two logs whose offsets and epochs coincide.
	Last image.Provenance
	// IDs is a sample of directory and topic IDs, which are random and survive snapshots. It includes
	// the zero ID if the sample is too small to prove that two logs are unrelated.
	IDs []record.UUID
	// Nodes are registered nodes, each of which has held a part of this log.
	Nodes []kafka.BrokerID
}

// Of returns the lineage of a committed image.
func Of(img *image.Image) Lineage {
	l := Lineage{Last: img.Provenance()}
	addDirectory := func(id record.UUID) {
		if id.IsAssigned() && len(l.IDs) < directoriesMax && !slices.Contains(l.IDs, id) {
			l.IDs = append(l.IDs, id)
		}
	}
	for _, v := range img.Quorum().Voters {
		addDirectory(v.DirectoryID)
	}
	for c := range img.Controllers() {
		l.Nodes = append(l.Nodes, c.ControllerID)
	}
	for b := range img.Brokers() {
		l.Nodes = append(l.Nodes, b.ID)
		for _, id := range b.LogDirs {
			addDirectory(id)
		}
	}
	l.Nodes = l.Nodes[:min(len(l.Nodes), nodesMax)]
	// There are no directory IDs before metadata.version 3.7-IV2. If the sample also omits some
	// topics, mark it as inconclusive with the zero ID.
	if len(l.IDs) == 0 && img.TopicCount() > topicsMax {
		l.IDs = append(l.IDs, record.UUID{})
	}
	size := len(l.IDs) + topicsMax
	for topic := range img.TopicsByID() {
		if l.IDs = append(l.IDs, record.UUID(topic.ID)); len(l.IDs) == size {
			break
		}
	}
	return l
}

// IsEmpty reports whether no record is known to be committed. Such a log may join any history.
func (l Lineage) IsEmpty() bool { return l.Last.LastOffset < 0 }

// Follows reports whether a log that ends at a is further ahead than one that ends at b. Epochs are
// compared first, because a recovered quorum reuses offsets but not epochs.
func Follows(a, b image.Provenance) bool {
	return a.LastOffset >= 0 && (b.LastOffset < 0 || a.LeaderEpoch > b.LeaderEpoch ||
		a.LeaderEpoch == b.LeaderEpoch && a.LastOffset > b.LastOffset)
}

// Unrelated reports whether both lineages have IDs but share none.
//
// It is wrong about a node that returns after all the brokers that it knew, itself included, were
// unregistered, and all the topics of its sample were deleted. Such a node stops, and changes
// nothing.
func (l Lineage) Unrelated(other Lineage) bool {
	return len(l.IDs) > 0 && len(other.IDs) > 0 && !slices.Contains(other.IDs, record.UUID{}) &&
		!slices.ContainsFunc(l.IDs, func(id record.UUID) bool {
			return id == record.UUID{} || slices.Contains(other.IDs, id)
		})
}

// Contradict reports whether a and b identify batches that cannot both be in the same log.
func Contradict(a, b image.Provenance) bool {
	switch {
	case a.LastOffset < 0 || b.LastOffset < 0:
		return false
	case a.LastOffset < b.LastOffset:
		return a.LeaderEpoch > b.LeaderEpoch
	case a.LastOffset > b.LastOffset:
		return a.LeaderEpoch < b.LeaderEpoch
	}
	return a.LeaderEpoch != b.LeaderEpoch || a.Timestamp != b.Timestamp &&
		a.Timestamp != kafka.NoTimestamp && b.Timestamp != kafka.NoTimestamp
}
