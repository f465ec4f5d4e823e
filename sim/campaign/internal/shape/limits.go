package shape

import (
	"math/bits"

	"odradek/sim/chance"
)

// lowerOneIn is how many runs there are for each in which a limit is lower than usual.
const lowerOneIn = 4

// LowerLimit draws a limit that brokers give themselves, once for the whole run. Small ones are as
// likely as large ones: a step that does one thing at a time meets all that may come between two.
func (s *Shape) LowerLimit(name string, lowest, usual int) int {
	draw := chance.New(s.Seed, "limit of "+name)
	if !draw.OneIn(lowerOneIn) {
		return usual
	}
	scale := draw.Below(uint64(bits.Len(uint(usual/lowest))) + 1)
	return min(lowest+int(draw.Below(1<<scale)), usual)
}
