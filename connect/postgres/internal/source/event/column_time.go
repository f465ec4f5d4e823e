package event

import (
	"math"
	"strings"
	"time"

	"odradek/connect/data"
)

const (
	timePackage = "io.debezium.time."
	epoch       = "1970-01-01"
	midnight    = "00:00:00"
	clockLayout = "15:04:05.999999Z"
	daySeconds  = 24 * 60 * 60
)

// Debezium's stand-ins for infinity.
var (
	minDate      = time.Unix(-2147472691*daySeconds, 0).UTC()
	maxDate      = time.Unix(2146033979*daySeconds, 0).UTC()
	minTimestamp = time.UnixMilli(-9223372036832400000).UTC()
	maxTimestamp = time.UnixMilli(9223372036825200000).UTC()
)

// temporal returns a codec that parses a time and then converts it.
func temporal[T int32 | int64 | string](
	name, zero string, parse func(string) (time.Time, error), convert func(time.Time) T,
) ColumnCodec {
	return newCodec(data.TypeOf(*new(T)), name, zero, func(text string) (any, error) {
		t, err := parse(text)
		return checked(convert(t), err)
	})
}

func (m ColumnModes) date() ColumnCodec {
	name := timePackage + "Date"
	switch m.Time {
	case "isostring":
		return temporal(timePackage+"IsoDate", epoch, parseDate, formatter("2006-01-02Z"))
	case "connect":
		name = data.DateName
	}
	return temporal(name, epoch, parseDate,
		func(t time.Time) int32 { return int32(t.Unix() / daySeconds) })
}

func (m ColumnModes) clock(precision int) ColumnCodec {
	milliseconds := func(t time.Time) int32 { return int32(t.UnixMilli()) }
	switch {
	case m.Time == "isostring":
		c := temporal(timePackage+"IsoTime", midnight, parseClock, formatter(clockLayout))
		c.Lossy = isEndOfDay
		return c
	case m.Time == "nanoseconds":
		return temporal(timePackage+"NanoTime", midnight, parseClock, time.Time.UnixNano)
	case m.Time == "connect":
		return temporal(data.TimeName, midnight, parseClock, milliseconds)
	case m.Time == "adaptive" && 0 <= precision && precision <= 3:
		return temporal(timePackage+"Time", midnight, parseClock, milliseconds)
	}
	return temporal(timePackage+"MicroTime", midnight, parseClock, time.Time.UnixMicro)
}

func zonedClock() ColumnCodec {
	c := temporal(timePackage+"ZonedTime", midnight, parseClock, formatter(clockLayout))
	c.Lossy = func(text string) bool { return !strings.HasSuffix(text, "+00") || isEndOfDay(text) }
	return c
}

func isEndOfDay(clock string) bool { return strings.HasPrefix(clock, "24") }

func (m ColumnModes) timestamp(precision int) ColumnCodec {
	switch {
	case m.Time == "isostring":
		format := formatter("2006-01-02T" + clockLayout)
		return temporal(timePackage+"IsoTimestamp", epoch, parseTimestamp, format)
	case m.Time == "connect":
		return temporal(data.TimestampName, epoch, parseTimestamp, time.Time.UnixMilli)
	case m.Time == "nanoseconds":
		return saturating("NanoTimestamp", time.Time.UnixNano,
			time.Unix(0, math.MinInt64), time.Unix(0, math.MaxInt64))
	case m.Time != "microseconds" && 0 <= precision && precision <= 3:
		return temporal(timePackage+"Timestamp", epoch, parseTimestamp, time.Time.UnixMilli)
	}
	return saturating("MicroTimestamp", time.Time.UnixMicro,
		time.UnixMicro(math.MinInt64), time.UnixMicro(math.MaxInt64))
}

// saturating returns a codec for timestamps whose unit can count only from first to last.
func saturating(name string, count func(time.Time) int64, first, last time.Time) ColumnCodec {
	c := temporal(timePackage+name, epoch, parseTimestamp, func(t time.Time) int64 {
		switch {
		case t.After(last):
			return math.MaxInt64
		case t.Before(first):
			return math.MinInt64
		}
		return count(t)
	})
	firstYear, lastYear := int64(first.Year()), int64(last.Year())
	c.Lossy = func(text string) bool {
		s := scanner{rest: text}
		year := s.number()
		if strings.HasSuffix(text, "BC") {
			year = 1 - year
		}
		return !s.failed && (year <= firstYear || year >= lastYear)
	}
	return c
}

func zonedTimestamp(precision int) ColumnCodec {
	if precision < 0 || precision > 6 {
		precision = 6
	}
	fraction := strings.TrimSuffix(".000000"[:precision+1], ".")
	format := formatter("2006-01-02T15:04:05" + fraction + "Z")
	c := temporal(timePackage+"ZonedTimestamp", epoch, parseTimestamp, func(t time.Time) string {
		switch {
		case t.Equal(maxTimestamp):
			return "infinity"
		case t.Equal(minTimestamp):
			return "-infinity"
		}
		return format(t)
	})
	c.Zero = "1970-01-01T00:00:00Z"
	decode := c.Decode
	c.Decode = func(text string) (any, error) {
		// Fast path: nearly every value is in UTC with a four-digit year, so only its punctuation
		// changes.
		const dateEnd = len(time.DateOnly)
		local, utc := strings.CutSuffix(text, "+00")
		present := len(local) - len(time.DateTime)
		if !utc || present < 0 || present > len(fraction) || local[dateEnd] != ' ' {
			return decode(text)
		}
		return local[:dateEnd] + "T" + local[dateEnd+1:] + fraction[present:] + "Z", nil
	}
	return c
}

// formatter returns a function that formats times with layout. It adds a sign to years of more than
// four digits, as ISO 8601 requires.
func formatter(layout string) func(time.Time) string {
	return func(t time.Time) string {
		if t.Year() > 9999 {
			return "+" + t.Format(layout)
		}
		return t.Format(layout)
	}
}

func parseDate(text string) (time.Time, error) {
	switch text {
	case "infinity":
		return maxDate, nil
	case "-infinity":
		return minDate, nil
	}
	return parseTimestamp(text)
}

// parseTimestamp parses a date with an optional time, zone and era. time.Parse supports neither
// PostgreSQL's range of years nor the time 24:00.
func parseTimestamp(text string) (time.Time, error) {
	switch text {
	case "infinity":
		return maxTimestamp, nil
	case "-infinity":
		return minTimestamp, nil
	}
	text, bc := strings.CutSuffix(text, " BC")
	s := scanner{rest: text}
	year, month, day := s.number(), s.after('-'), s.after('-')
	if bc {
		year = 1 - year
	}
	t := time.Date(int(year), time.Month(month), int(day), 0, 0, 0, 0, time.UTC)
	if s.skip(' ') {
		t = t.Add(s.zonedClock())
	}
	return t, s.finish()
}

// parseClock parses a time of day, and returns it as that duration after the Unix epoch.
func parseClock(text string) (time.Time, error) {
	s := scanner{rest: text}
	t := time.Unix(0, int64(s.zonedClock())).UTC()
	return t, s.finish()
}
