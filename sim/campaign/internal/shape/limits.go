package shape

import (
	"math/bits"
	"strings"

	"odradek/sim/chance"
)

// One run in lowerOneIn lowers a given limit.
const lowerOneIn = 4

// LowerLimit returns the run's value for an internal broker limit, between lowest and usual.
// Lowered values are spread evenly over the orders of magnitude, because small limits expose more
// interleavings.
func (s *Shape) LowerLimit(name string, lowest, usual int) int {
	draw := chance.New(s.Seed, "limit of "+name)
	if t := s.Tiering; t != nil && t.Hurried && strings.HasPrefix(name, "seconds ") {
		return lowest + int(draw.Below(2))
	}
	if name == "milliseconds of clock probation" {
		return min(int(ClockProbation.Milliseconds()), usual)
	}
	if name == "bytes of a remote chunk" && !draw.OneIn(4) { // segments have a few small batches
		return lowest << draw.Below(4)
	}
	if selectsPath(name) && draw.OneIn(3) {
		return lowest
	}
	if !draw.OneIn(s.Odds(lowerOneIn)) {
		return usual
	}
	scale := draw.Below(uint64(bits.Len(uint(usual/lowest))) + 1)
	return min(lowest+int(draw.Below(1<<scale)), usual)
}

// selectsPath reports whether a limit chooses between two code paths, of which a small workload
// takes only one unless the limit is at its lowest.
func selectsPath(name string) bool {
	switch name {
	case "prompt writes per second", "logs of a spread journal", "work of a batch without a worker":
		return true
	}
	return false
}

// MemoryBytes returns the brokers' memory limit: none in most runs, and otherwise 64 KiB to 8 MiB
// per shard, so that small workloads fill the buffers.
func (s *Shape) MemoryBytes() int64 {
	draw := chance.New(s.Seed, "memory limit")
	if !draw.OneIn(4) {
		return 0
	}
	return int64(s.Shards) * (64 << 10) << draw.Below(8)
}
