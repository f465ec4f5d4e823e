package kraft

import (
	"odradek/controller/quorum"
	"odradek/core/metadata/image"
)

// IsFork reports whether the metadata history forked between two images, because the quorum was
// recovered after losing its majority. The later image may then lack changes that the earlier image
// has.
func IsFork(before, after *image.Image) bool {
	return after.Provenance().LeaderEpoch-before.Provenance().LeaderEpoch >= quorum.GenerationGap
}
