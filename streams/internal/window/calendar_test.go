package window

import (
	"fmt"
	"slices"
	"testing"
	"time"
	_ "time/tzdata"

	"odradek/dev/testkit/suite"
	"odradek/streams/state"
)

func loadZone(t testing.TB, name string) *time.Location {
	zone, err := time.LoadLocation(name)
	suite.NoError(t, err)
	return zone
}

func parseTime(t *testing.T, text string) int64 {
	parsed, err := time.Parse("2006-01-02 15:04Z07:00", text)
	suite.NoError(t, err)
	return parsed.UnixMilli()
}

func TestCalendarWindow(t *testing.T) {
	days := Calendar{Unit: Day}
	at := func(d time.Duration) Calendar { return Calendar{Unit: Day, DayStart: d} }
	for _, test := range []struct {
		name, zone string
		calendar   Calendar
		start      string
		hours      float64
	}{
		{"short day", "Europe/Berlin", days, "2026-03-29 00:00+01:00", 23},
		{"long day", "Europe/Berlin", days, "2026-10-25 00:00+02:00", 25},
		{"evening", "Europe/Berlin", at(18 * time.Hour), "2026-03-28 18:00+01:00", 23},
		{"skipped start", "Europe/Berlin", at(150 * time.Minute), "2026-03-29 03:00+02:00", 23.5},
		{"repeated start", "Europe/Berlin", at(150 * time.Minute), "2026-10-25 02:30+02:00", 25},
		{"skipped midnight", "America/Sao_Paulo", days, "2018-11-04 01:00-02:00", 23},
		{"repeated midnight", "America/Havana", days, "2023-11-05 00:00-04:00", 25},
		{"back across midnight", "America/St_Johns", days, "2006-10-29 00:00-02:30", 25},
		{"before a skipped day", "Pacific/Apia", days, "2011-12-29 00:00-10:00", 24},
		{"after a skipped day", "Pacific/Apia", days, "2011-12-31 00:00+14:00", 24},
		{"end of a leap year", "Europe/Berlin", days, "2040-12-31 00:00+01:00", 24},
		{"epoch", "Europe/Berlin", days, "1970-01-01 00:00Z", 23},
		{"week", "America/New_York", Calendar{Unit: Week}, "2026-03-08 00:00-05:00", 7*24 - 1},
		{"week across years", "Asia/Kolkata", Calendar{Unit: Week, FirstDay: time.Monday},
			"2025-12-29 00:00+05:30", 7 * 24},
		{"month", "UTC", Calendar{Unit: Month, Months: 1, DayStart: 6 * time.Hour},
			"2028-02-01 06:00Z", 29 * 24},
		{"quarter", "Europe/Berlin", Calendar{Unit: Month, Months: 3},
			"2026-10-01 00:00+02:00", 92*24 + 1},
		{"year", "Asia/Tokyo", Calendar{Unit: Month, Months: 12}, "2028-01-01 00:00+09:00", 366 * 24},
	} {
		c := test.calendar
		c.Zone = loadZone(t, test.zone)
		start := parseTime(t, test.start)
		want := Window{start, start + int64(test.hours*3_600_000)}
		for _, instant := range []int64{start, start + 600_000, (start + want.End) / 2, want.End - 1} {
			if got := c.Window(instant); got != want {
				t.Errorf("%s: %d is in %v, want %v", test.name, instant, got, want)
			}
		}
	}
}

// The expected bounds come from reading the zone's clock every quarter of an hour.
func TestDaysStartWhenTheClockFirstShowsThem(t *testing.T) {
	const step = 15 * 60_000
	first, last := parseTime(t, "2010-01-10 00:00Z"), parseTime(t, "2012-01-10 00:00Z")
	for _, name := range []string{"Europe/Dublin", "America/Sao_Paulo", "America/Havana",
		"America/St_Johns", "Pacific/Apia", "Australia/Lord_Howe", "Africa/Cairo", "Antarctica/Casey"} {
		for _, dayStart := range []time.Duration{0, 90 * time.Minute, 135 * time.Minute, 23 * time.Hour} {
			c := Calendar{Unit: Day, Zone: loadZone(t, name), DayStart: dayStart}
			var day, start int64
			for instant := first; instant < last; instant += step {
				_, offset := time.UnixMilli(instant).In(c.Zone).Zone()
				shown := (instant + int64(offset)*1000 - dayStart.Milliseconds()) / dayMillis
				if shown <= day {
					continue
				}
				// The clocks of St. John's changed at 00:01, which is between two readings.
				got := c.Window(instant - step)
				if start > first && (got.End <= instant-step || got.End > instant ||
					got.Start <= start-step || got.Start > start) {
					t.Fatalf("%v: got %v, want %v", &c, got, Window{start, instant})
				}
				day, start = shown, instant
			}
		}
	}
}

func TestCalendarNamesArePersistent(t *testing.T) {
	berlin := loadZone(t, "Europe/Berlin")
	for want, c := range map[string]Calendar{
		"days at 18h0m0s in Europe/Berlin (+01:00)": {Unit: Day, Zone: berlin, DayStart: 18 * time.Hour},
		"weeks from Sunday at 0s in UTC (+00:00)":   {Unit: Week, Zone: time.UTC},
		"3-month periods at 0s in X (-02:00)": {
			Unit: Month, Months: 3, Zone: time.FixedZone("X", -7200)},
	} {
		if got := c.String(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestCalendarRetentionAndQueries(t *testing.T) {
	spec := Spec{Kind: Hopping, Retention: dayMillis,
		Calendar: Calendar{Unit: Day, Zone: loadZone(t, "Europe/Berlin")}}
	s := newLoggedStore().Store
	a := NewAggregation(spec, s, discard{1})
	process := func(at string) {
		_, err := a.Process([]byte("k"), parseTime(t, at))
		suite.NoError(t, err)
		suite.NoError(t, s.Commit(state.Checkpoint{}))
	}
	expect := func(from string, want ...string) {
		t.Helper()
		for _, key := range [][]byte{nil, []byte("k")} {
			q := Query{Spec: spec, Key: key, Interval: Window{parseTime(t, from), never},
				PageEntriesMax: 100, PageBytesMax: 100}
			suite.NoError(t, q.Next(s.Committed()))
			var got []string
			for _, r := range q.Page {
				day := time.UnixMilli(r.Start).In(spec.Calendar.Zone).Day()
				got = append(got, fmt.Sprintf("%d: %dh", day, (r.End-r.Start)/3_600_000))
			}
			if !slices.Equal(got, want) {
				t.Errorf("key %q from %s: got %q, want %q", key, from, got, want)
			}
		}
	}
	process("2026-10-24 12:00+02:00")
	process("2026-10-25 22:59+01:00")
	expect("2026-10-24 23:59+02:00", "24: 24h", "25: 25h")
	expect("2026-10-25 00:00+02:00", "25: 25h")
	expect("2026-10-25 23:59+01:00", "25: 25h")
	expect("2026-10-26 00:00+01:00")
	process("2026-10-25 23:00+01:00") // 24 hours after the end of the first window
	expect("2026-10-01 00:00Z", "25: 25h")
	expired := Window{Start: parseTime(t, "2026-10-24 00:00+02:00")}
	if NewLookup(spec, s)([]byte("k"), expired).Value != nil {
		t.Error("the expired window is still stored")
	}
}

func TestChangedZoneRulesKeepTheCurrentDayOpen(t *testing.T) {
	for _, offsets := range [][]int{{0, 3600}, {3600, 0}} {
		s := newLoggedStore().Store
		for _, offset := range offsets {
			c := Calendar{Unit: Day, Zone: time.FixedZone("", offset)}
			a := NewAggregation(Spec{Kind: Hopping, Calendar: c}, s, discard{1})
			if late, err := a.Process([]byte("k"), parseTime(t, "2026-06-01 12:00Z")); late || err != nil {
				t.Errorf("offsets %v: late %v, error %v", offsets, late, err)
			}
		}
	}
}

func BenchmarkDays(b *testing.B) {
	for name, spec := range map[string]Spec{
		"tumbling": {Kind: Hopping, Size: dayMillis, Advance: dayMillis},
		"calendar": {Kind: Hopping, Calendar: Calendar{Unit: Day, Zone: loadZone(b, "Europe/Berlin")}},
	} {
		b.Run(name, func(b *testing.B) {
			a := NewAggregation(spec, newLoggedStore().Store, make(discard, 8))
			benchmark(b, a.store, func(key []byte, time int64) (bool, error) {
				return a.Process(key, 20_000*dayMillis+time*1000)
			})
		})
	}
}
