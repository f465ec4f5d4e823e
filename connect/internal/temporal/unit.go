package temporal

import (
	"math"
	"time"

	"odradek/connect/data"
)

// Day is the unit of a date.
const Day = 24 * time.Hour

// Origin is what an integer counts from.
type Origin uint8

// The origins.
const (
	Epoch Origin = iota + 1
	Midnight
	Relative // a duration
)

// Unit is the meaning of an integer that counts time. It is zero for any other value.
type Unit struct {
	Origin Origin
	Length time.Duration
}

const debeziumTime = "io.debezium.time."

var units = map[string]Unit{
	data.DateName:                   {Epoch, Day},
	data.TimestampName:              {Epoch, time.Millisecond},
	data.TimeName:                   {Midnight, time.Millisecond},
	debeziumTime + "Date":           {Epoch, Day},
	debeziumTime + "Timestamp":      {Epoch, time.Millisecond},
	debeziumTime + "MicroTimestamp": {Epoch, time.Microsecond},
	debeziumTime + "NanoTimestamp":  {Epoch, time.Nanosecond},
	debeziumTime + "Time":           {Midnight, time.Millisecond},
	debeziumTime + "MicroTime":      {Midnight, time.Microsecond},
	debeziumTime + "NanoTime":       {Midnight, time.Nanosecond},
	debeziumTime + "MicroDuration":  {Relative, time.Microsecond},
	debeziumTime + "NanoDuration":   {Relative, time.Nanosecond},
}

// UnitOf returns the unit of a schema, which may be nil.
func UnitOf(s *data.Schema) Unit {
	if s == nil || s.Type > data.TypeInt64 {
		return Unit{}
	}
	return units[s.Name]
}

// InstantParameter marks a MicroTimestamp or a NanoTimestamp as an instant. Without it they are
// local times, and neither Kafka nor Debezium has a name for an instant in those units.
const InstantParameter = "__odradek.instant"

// IsInstant reports whether the integers of a schema are points in time, as opposed to local times.
func IsInstant(s *data.Schema) bool {
	return UnitOf(s).Origin == Epoch &&
		(s.Name == data.TimestampName || s.Parameter(InstantParameter) != "")
}

// Rescale converts a count to another unit, and reports whether the result is exact.
func Rescale(n int64, from, to time.Duration) (int64, bool) {
	if from > to {
		factor := int64(from / to)
		return n * factor, n <= math.MaxInt64/factor && n >= math.MinInt64/factor
	}
	factor := int64(to / from)
	return n / factor, n%factor == 0
}

// Time returns the time n units after the epoch, in UTC. It fails beyond the range of Kafka's
// Timestamp, which only a unit above a millisecond can exceed.
func Time(n int64, unit time.Duration) (time.Time, bool) {
	if unit >= time.Millisecond {
		millis, fits := Rescale(n, unit, time.Millisecond)
		return time.UnixMilli(millis).UTC(), fits
	}
	perSecond := int64(time.Second / unit)
	return time.Unix(n/perSecond, n%perSecond*int64(unit)).UTC(), true
}

// Count returns the units from the epoch to t, rounded down. It fails if they exceed 64 bits.
func Count(t time.Time, unit time.Duration) (int64, bool) {
	t = t.Truncate(unit)
	whole, _ := Rescale(t.Unix(), time.Second, unit) // the comparison below detects an overflow
	n := whole + int64(t.Nanosecond())/int64(unit)
	back, fits := Time(n, unit)
	return n, fits && back.Equal(t)
}
