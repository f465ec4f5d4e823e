package units

import (
	"testing"
	"time"
)

func TestUnits(t *testing.T) {
	for _, c := range []struct{ got, want string }{
		{ByteSize(0).String(), "0 B"}, {ByteSize(1023).String(), "1023 B"},
		{ByteSize(1024).String(), "1.0 KiB"}, {ByteSize(1536).String(), "1.5 KiB"},
		{ByteSize(1<<20 - 1).String(), "1.0 MiB"}, {ByteSize(5 << 30).String(), "5.0 GiB"},
		{Count(0), "0"}, {Count(999), "999"}, {Count(1000), "1,000"}, {Count(-1234567), "-1,234,567"},
		{Plural(1, "record"), "1 record"}, {Plural(2000, "record"), "2,000 records"},
		{Plural(0, "entry"), "0 entries"}, {Plural(3, "batch"), "3 batches"},
		{Timestamp(-1).String(), "-"}, {Timestamp(0).String(), "1970-01-01T00:00:00.000Z"},
		{Elapsed(1234 * time.Microsecond), "1ms"}, {Elapsed(1260 * time.Millisecond), "1.3s"},
		{Elapsed(61500 * time.Millisecond), "1m2s"},
		{Rate(1<<20, time.Second/2), "2.0 MiB/s"}, {Rate(0, 0), "0 B/s"},
	} {
		if c.got != c.want {
			t.Errorf("got %q, want %q", c.got, c.want)
		}
	}
}

func TestParseSize(t *testing.T) {
	for text, want := range map[string]ByteSize{
		"0": 0, "123": 123, "64KiB": 64 << 10, "1.5MiB": 3 << 19, "10GiB": 10 << 30, "2 TiB": 2 << 40,
	} {
		var got ByteSize
		if err := got.Set(text); err != nil || got != want {
			t.Errorf("%s is %d, %v", text, got, err)
		}
	}
	for _, text := range []string{"", "GiB", "10GB", "10iB", "-1", "1MiBMiB", "9000000TiB"} {
		if err := new(ByteSize).Set(text); err == nil {
			t.Errorf("%q was accepted as a size", text)
		}
	}
}

func TestParseTime(t *testing.T) {
	now := time.Date(2026, 1, 31, 18, 0, 0, 0, time.UTC)
	for text, want := range map[string]string{
		"1700000000000":             "2023-11-14T22:13:20.000Z",
		"0":                         "1970-01-01T00:00:00.000Z",
		"-15m":                      "2026-01-31T17:45:00.000Z",
		"-1h30m":                    "2026-01-31T16:30:00.000Z",
		"-7d":                       "2026-01-24T18:00:00.000Z",
		"2026-01-02":                "2026-01-02T00:00:00.000Z",
		"2026-01-02T03:04:05Z":      "2026-01-02T03:04:05.000Z",
		"2026-01-02T03:04:05.678":   "2026-01-02T03:04:05.678Z",
		"2026-01-02 03:04":          "2026-01-02T03:04:00.000Z",
		"2026-01-02T03:04:05+02:00": "2026-01-02T01:04:05.000Z",
	} {
		if got, err := ParseTime(text, now); err != nil || Timestamp(got).String() != want {
			t.Errorf("%s: got %s, %v, want %s", text, Timestamp(got), err, want)
		}
	}
	for _, text := range []string{"", "-", "--1h", "-1x", "noon", "2026-13-01", "-d", "1.5"} {
		if got, err := ParseTime(text, now); err == nil {
			t.Errorf("%q: got %s, want an error", text, Timestamp(got))
		}
	}
}

func TestParseDuration(t *testing.T) {
	const day = 24 * time.Hour
	for text, want := range map[string]time.Duration{
		"90s": 90 * time.Second, "1h30m": 90 * time.Minute, "7d": 7 * day, "1d12h": 36 * time.Hour,
		"0s": 0, "500ms": 500 * time.Millisecond, "1.5h": 90 * time.Minute,
		"PT1H": time.Hour, "PT1H30M": 90 * time.Minute, "P7D": 7 * day, "P1DT1H": 25 * time.Hour,
		"PT0.5S": 500 * time.Millisecond, "pt15m": 15 * time.Minute, "P0D": 0,
	} {
		if got, err := ParseDuration(text); err != nil || got != want {
			t.Errorf("%s: got %v, %v, want %v", text, got, err, want)
		}
	}
	for _, text := range []string{"", "P", "PT", "d", "1", "-1h", "+1h", "1w", "P1W", "1d-1h", "P1Y",
		"99999999d", "soon", "PT1H1D", "-PT1H"} {
		if got, err := ParseDuration(text); err == nil {
			t.Errorf("%q: got %v, want an error", text, got)
		}
	}
}
