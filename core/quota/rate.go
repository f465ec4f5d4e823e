package quota

import (
	"math"
	"math/bits"
	"time"
)

// Kind is a type of quota.
type Kind uint8

// The kinds, with the units in which usage is charged.
const (
	// Produce is charged in bytes of requests.
	Produce Kind = iota
	// Fetch is charged in bytes of responses.
	Fetch
	// RequestTime is charged in nanoseconds; its rate is a percentage of one thread.
	RequestTime
	// Mutations is charged in partitions created or deleted.
	Mutations
	// Connections is charged in connections from one address.
	Connections
	// Accepts is charged in connections to a node or listener. It is a setting of the broker, not
	// a key of AlterClientQuotas.
	Accepts
	// Kinds is the number of kinds.
	Kinds
)

// String returns Kafka's name for the quota.
func (k Kind) String() string {
	return [Kinds]string{"producer_byte_rate", "consumer_byte_rate", "request_percentage",
		"controller_mutation_rate", "connection_creation_rate", "max.connection.creation.rate"}[k]
}

// ParseKind returns the kind for a key of AlterClientQuotas.
func ParseKind(name string) (kind Kind, ok bool) {
	for kind := range Accepts {
		if kind.String() == name {
			return kind, true
		}
	}
	return 0, false
}

// Rate is the value of a quota multiplied by 1,000,000, so that fractions need no floating point.
// It is positive.
type Rate int64

const (
	// One is the rate of one unit a second, or of one percent.
	One Rate = 1_000_000
	// Unlimited represents every value from about 9 * 10^12 upwards. Usage is not tracked for it.
	Unlimited Rate = math.MaxInt64
)

// RateOf converts a quota value from the bits of an IEEE 754 double, as used in the protocol and
// the metadata. It rounds down, but not to zero. ok is false unless the value is a positive number.
func RateOf(double int64) (rate Rate, ok bool) {
	const fractionBits, bias, infinity = 52, 1023, 0x7ff << 52
	if double <= 0 || double > infinity {
		return 0, false
	}
	// The value is mantissa / 2^shift.
	mantissa := uint64(double)&(1<<fractionBits-1) | 1<<fractionBits
	shift := bias + fractionBits - int(double>>fractionBits)
	high, low := bits.Mul64(mantissa, uint64(One))
	switch {
	case shift >= 64:
		return max(1, Rate(high>>(shift-64))), true
	case shift <= 0 || high>>(shift-1) != 0:
		return Unlimited, true
	}
	return Rate(high<<(64-shift) | low>>shift), true
}

// In returns how many whole units the rate allows in a span of time.
func (r Rate) In(span time.Duration) int64 {
	return scale(int64(span), r, One*Rate(time.Second))
}

// cost returns the time needed to accrue an amount at this rate.
func (r Rate) cost(kind Kind, amount int64) time.Duration {
	unit := One * Rate(time.Second)
	if kind == RequestTime {
		unit = One * 100
	}
	return min(time.Duration(scale(amount, unit, r)), debtMax)
}

// scale returns n * numerator / denominator, capped at MaxInt64. No argument may be negative.
func scale(n int64, numerator, denominator Rate) int64 {
	high, low := bits.Mul64(uint64(n), uint64(numerator))
	if high >= uint64(denominator) {
		return math.MaxInt64
	}
	quotient, _ := bits.Div64(high, low, uint64(denominator))
	return int64(min(quotient, math.MaxInt64))
}
