package mapping

import (
	"errors"
	"math"
	"time"

	"odradek/connect/data"
)

// unit is the meaning of an integer that counts time.
type unit struct {
	ofDay  bool // since midnight instead of the epoch
	length time.Duration
}

var units = map[string]unit{
	data.DateName:                   {false, 24 * time.Hour},
	data.TimestampName:              {false, time.Millisecond},
	data.TimeName:                   {true, time.Millisecond},
	DebeziumTime + "Date":           {false, 24 * time.Hour},
	DebeziumTime + "Timestamp":      {false, time.Millisecond},
	DebeziumTime + "MicroTimestamp": {false, time.Microsecond},
	DebeziumTime + "NanoTimestamp":  {false, time.Nanosecond},
	DebeziumTime + "Time":           {true, time.Millisecond},
	DebeziumTime + "MicroTime":      {true, time.Microsecond},
	DebeziumTime + "NanoTime":       {true, time.Nanosecond},
}

func sinceEpoch(name string) bool { return units[name].length > 0 && !units[name].ofDay }

// rescale converts a count to another unit, and reports whether the result is exact.
func rescale(n int64, from, to time.Duration) (int64, bool) {
	if from > to {
		factor := int64(from / to)
		return n * factor, n <= math.MaxInt64/factor && n >= math.MinInt64/factor
	}
	factor := int64(to / from)
	return n / factor, n%factor == 0
}

func formatInstant(n int64, u unit) string {
	seconds, _ := rescale(n, u.length, time.Second) // rounded towards zero
	whole, _ := rescale(seconds, time.Second, u.length)
	return time.Unix(seconds, (n-whole)*int64(u.length)).UTC().Format(time.RFC3339Nano)
}

func parseInstant(text string, to *data.Schema) (any, error) {
	t, err := time.Parse(time.RFC3339Nano, text)
	if err != nil {
		return nil, errors.New("the string is not a timestamp such as 2026-03-01T17:30:00Z")
	}
	whole, wholeFits := rescale(t.Unix(), time.Second, units[to.Name].length)
	fraction, fractionFits := rescale(int64(t.Nanosecond()), time.Nanosecond, units[to.Name].length)
	n, fits := Narrow(whole+fraction, to.Type)
	if !fits || !wholeFits || !fractionFits || whole+fraction < whole {
		return nil, inexact(to)
	}
	return n, nil
}
