package shape

import (
	"time"

	"odradek/sim/chance"
)

// ClockProbation replaces clock.probation.ms, whose default would outlast a run.
const ClockProbation = 8 * time.Second

// AllowsClockErrors reports whether a broker may use another time than its machine shows. The model
// and the issuer of tokens predict a broker's time from the machine's clock.
func (s *Shape) AllowsClockErrors() bool { return s.ModelClients == 0 && !s.Traits.Secured }

// JumpsAreErrors reports whether the brokers can detect the run's random clock jumps. In the other
// runs they follow each jump at once, which exercises expiry under faults.
func (s *Shape) JumpsAreErrors() bool {
	draw := chance.New(s.Seed, "clock errors")
	return s.AllowsClockErrors() && draw.OneIn(2)
}
