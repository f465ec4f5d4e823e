package explore

import (
	"time"

	"odradek/sim"
	"odradek/sim/chance"
)

// candidate is a second event to try after a transition.
type candidate struct {
	effect string
	step   int
}

// candidates lists every effect at each of the next steps, and then at growing distances. The exact
// step matters most for crashes and disk errors.
func candidates() (all []candidate) {
	for _, effect := range sim.Effects() {
		each, last := 2, 32
		if effect.Crashes || effect.InIO {
			each = 8
		}
		if effect.Crashes && !effect.InIO {
			last = 128
		}
		for step := range each {
			all = append(all, candidate{effect.Name, step})
		}
		for step := each; step <= last; step *= 2 {
			all = append(all, candidate{effect.Name, step})
		}
	}
	return all
}

// nth returns a feature's nth candidate. Every len(all) consecutive values of n cover all
// candidates. Each feature has its own order, so a short search tries all effects on some feature.
func nth(all []candidate, feature string, n uint64) candidate {
	count := uint64(len(all))
	order := chance.New(0, feature)
	first, stride := order.Below(count), 1+order.Below(count)
	for gcd(stride, count) != 1 {
		stride++
	}
	return all[(first+n%count*stride)%count]
}

func gcd(a, b uint64) uint64 {
	for b != 0 {
		a, b = b, a%b
	}
	return a
}

// drawDuration chooses how long a second event lasts. Short ones reorder messages, medium ones
// exceed the short timeouts that half of the runs have, and long ones cause failovers and expiry
// even with the defaults. Those are the most expensive to simulate.
func drawDuration(draw *chance.Stream) time.Duration {
	switch n := draw.Below(20); {
	case n < 5:
		return draw.Between(200*time.Microsecond, 20*time.Millisecond)
	case n < 12:
		return draw.Between(20*time.Millisecond, 600*time.Millisecond)
	case n < 19:
		return draw.Between(600*time.Millisecond, 3*time.Second)
	}
	return draw.Between(10*time.Second, 12*time.Second)
}
