package journal

import "odradek/core/env"

// limitedCommitBytesMin is the smallest staging buffer that Within chooses. Smaller commits cost
// throughput and save little memory.
const limitedCommitBytesMin = 1 << 20

// Within returns the options with the staging buffers reduced to about memoryBytes in total, but
// large enough for at least two commits. It does not change the maximum size of an entry.
func (o Options) Within(memoryBytes int) Options {
	o = o.withDefaults()
	quarter := memoryBytes / 4 / env.BlockSize * env.BlockSize
	o.CommitBytes = min(o.CommitBytes, max(quarter, limitedCommitBytesMin))
	o.StagedBytesMax = min(o.StagedBytesMax, int64(max(memoryBytes, 2*o.CommitBytes)))
	return o
}
