package streams

import (
	"errors"
	"fmt"
	"time"

	"odradek/streams/internal/window"
)

// DailyWindows returns tumbling windows of one calendar day in a time zone, from midnight to
// midnight unless [Windows.DayStart] is set. A day on which daylight saving time starts or ends is
// shorter or longer than 24 hours. If the clocks skip the start of a day, it starts when they
// change; if they repeat it, it starts at the first occurrence. Grace and retention are elapsed
// time, and no window starts before the Unix epoch. For the keys, see [WindowedCodec].
//
// The zone's name and the bounds are part of the store's format, as a window size is. The unnamed
// [time.Local] is rejected, because it can differ between instances.
//
// All instances need the same rules for the zone. If their time zone databases disagree on the
// start of a window, a task that moves between them splits its result in two. A host without a
// database needs an import of time/tzdata.
func DailyWindows(zone *time.Location) Windows {
	return calendarWindows(window.Calendar{Unit: window.Day, Zone: zone})
}

// WeeklyWindows is [DailyWindows] for weeks that start on the given day.
func WeeklyWindows(zone *time.Location, first time.Weekday) Windows {
	return calendarWindows(window.Calendar{Unit: window.Week, Zone: zone, FirstDay: first})
}

// MonthlyWindows is [DailyWindows] for periods of whole months, counted from January. Pass 1 for
// months, 3 for quarters or 12 for years; the number must divide 12.
func MonthlyWindows(zone *time.Location, months int) Windows {
	return calendarWindows(window.Calendar{Unit: window.Month, Zone: zone, Months: months})
}

func calendarWindows(c window.Calendar) Windows {
	return Windows{kind: window.Hopping, calendar: c}
}

// DayStart returns daily, weekly or monthly windows that start at a local time of day on their
// first date, instead of at midnight. With 18*time.Hour they start at 18:00, even on a day on
// which the clocks change.
func (w Windows) DayStart(timeOfDay time.Duration) Windows {
	w.calendar.DayStart = timeOfDay
	return w
}

func checkCalendar(c window.Calendar) error {
	switch {
	case !c.IsSet() && c.DayStart != 0:
		return errors.New("DayStart needs DailyWindows, WeeklyWindows or MonthlyWindows")
	case !c.IsSet():
		return nil
	case c.Zone == nil:
		return errors.New("the time zone is nil; pass time.UTC or a result of time.LoadLocation")
	case c.Zone.String() == "Local":
		return errors.New("the local time zone can differ between instances; load the zone by name, " +
			`as in time.LoadLocation("Europe/Berlin")`)
	case c.FirstDay < time.Sunday || c.FirstDay > time.Saturday:
		return fmt.Errorf("the first day of the week is %d; pass one such as time.Monday", c.FirstDay)
	case c.Unit == window.Month && (c.Months < 1 || 12%c.Months != 0):
		return fmt.Errorf("the windows have %d months; pass 1, 2, 3, 4, 6 or 12", c.Months)
	case c.DayStart < 0 || c.DayStart >= 24*time.Hour || c.DayStart%time.Millisecond != 0:
		return fmt.Errorf("the day starts at %v; pass whole milliseconds from 0 to less than 24h",
			c.DayStart)
	}
	return nil
}
