package window

import (
	"fmt"
	"time"
)

const dayMillis = 24 * 60 * 60 * 1000

// Unit is the length of a calendar window.
type Unit uint8

// The units.
const (
	Day Unit = iota + 1
	Week
	Month
)

// Calendar defines tumbling windows whose bounds are local times in a zone.
//
// A bound is the first instant at which the zone's clocks show that local time or a later one. So
// each instant is in exactly one window, even if the local time is skipped or repeated.
type Calendar struct {
	Unit     Unit
	Zone     *time.Location
	FirstDay time.Weekday  // of a week
	Months   int           // per window; divides 12
	DayStart time.Duration // the local time of the bounds, in [0, 24h)
}

// IsSet reports whether c defines windows.
func (c *Calendar) IsSet() bool { return c.Unit != 0 }

// String identifies the windows. It is persisted, so it must not change.
func (c *Calendar) String() string {
	unit := "days"
	switch c.Unit {
	case Week:
		unit = "weeks from " + c.FirstDay.String()
	case Month:
		unit = fmt.Sprintf("%d-month periods", c.Months)
	}
	// The offset distinguishes fixed zones, whose names are arbitrary. It is that of a past date,
	// which updates of the time zone database do not affect.
	offset := time.Date(2020, time.January, 1, 0, 0, 0, 0, time.UTC).In(c.Zone).Format("-07:00")
	return fmt.Sprintf("%s at %v in %v (%s)", unit, c.DayStart, c.Zone, offset)
}

// Window returns the window that contains an instant. No window starts before time 0, so an earlier
// instant yields the first window.
func (c *Calendar) Window(instant int64) Window {
	instant = min(max(instant, 0), never)
	date := c.firstDate(instant)
	w := Window{Start: c.bound(date)}
	for {
		date = c.nextDate(date)
		if w.End = c.bound(date); instant < w.End {
			return Window{max(w.Start, 0), w.End}
		}
		w.Start = w.End // the clocks were set back across this bound
	}
}

// firstDate returns the first date of the period that the zone's clocks show at an instant. Dates
// are represented by their midnight in UTC.
func (c *Calendar) firstDate(instant int64) time.Time {
	local := time.UnixMilli(instant + c.offset(instant)).UTC().Add(-c.DayStart)
	year, month, day := local.Date()
	switch c.Unit {
	case Week:
		day -= int(local.Weekday()-c.FirstDay+7) % 7
	case Month:
		month -= (month - time.January) % time.Month(c.Months)
		day = 1
	}
	return time.Date(year, month, day, 0, 0, 0, 0, time.UTC)
}

func (c *Calendar) nextDate(date time.Time) time.Time {
	switch c.Unit {
	case Week:
		return date.AddDate(0, 0, 7)
	case Month:
		return date.AddDate(0, c.Months, 0)
	}
	return date.AddDate(0, 0, 1)
}

// bound returns the instant at which a date starts. It does not pass the zone to time.Date, whose
// result is unspecified for a skipped or repeated time.
func (c *Calendar) bound(date time.Time) int64 {
	local := date.Add(c.DayStart).UnixMilli()
	before := c.offset(local - dayMillis)
	instant := local - before
	after := c.offset(instant)
	if after == before {
		return instant
	}
	change, _ := time.UnixMilli(instant).In(c.Zone).ZoneBounds()
	return max(local-after, change.UnixMilli())
}

// offset returns how many milliseconds the zone is ahead of UTC at an instant.
func (c *Calendar) offset(instant int64) int64 {
	_, seconds := time.UnixMilli(instant).In(c.Zone).Zone()
	return int64(seconds) * 1000
}

// calendarCache holds the windows that were computed last. A step needs up to 5.
type calendarCache [8]Window

func (cache *calendarCache) window(c *Calendar, instant int64) Window {
	instant = max(instant, 0)
	for _, w := range cache {
		if w.Start <= instant && instant < w.End {
			return w
		}
	}
	copy(cache[1:], cache[:])
	cache[0] = c.Window(instant)
	return cache[0]
}
