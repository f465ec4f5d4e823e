package cluster

import (
	"odradek/broker/quorum"
	"odradek/core/metadata/image"
)

// IsFork reports whether the quorum was recovered between two images. The later one may then lack
// changes that the earlier one has.
func IsFork(before, after *image.Image) bool {
	return after.Provenance().LeaderEpoch-before.Provenance().LeaderEpoch >= quorum.GenerationGap
}
