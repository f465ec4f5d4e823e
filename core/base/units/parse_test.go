package units

import (
	"fmt"
	"strings"
	"testing"
	"time"
	_ "time/tzdata"
)

var now = time.Date(2026, 1, 31, 18, 0, 0, 0, time.UTC)

// check runs a table that maps each result to its inputs. A result that starts with "!" is a part
// of the error.
func check[T any](t *testing.T, parse func(string) (T, error), table map[string][]string) {
	t.Helper()
	for want, inputs := range table {
		for _, text := range inputs {
			got, err := parse(text)
			part, fails := strings.CutPrefix(want, "!")
			if fails != (err != nil) || fails && !strings.Contains(err.Error(), part) ||
				!fails && fmt.Sprint(got) != want {
				t.Errorf("%q: got %v, %v, want %s", text, got, err, want)
			}
		}
	}
}

func exact(parse func(string) (ByteSize, error)) func(string) (int64, error) {
	return func(text string) (int64, error) {
		size, err := parse(text)
		return int64(size), err
	}
}

func timeIn(location *time.Location) func(string) (Timestamp, error) {
	return func(text string) (Timestamp, error) {
		millis, err := ParseTimeIn(text, now, location)
		return Timestamp(millis), err
	}
}

func TestParseSize(t *testing.T) {
	check(t, exact(ParseSize), map[string][]string{
		"0":                   {"0", "0MB"},
		"50000000":            {"50MB", "50 mb", "050MB", "5e7", "50,000,000", ".05GB", "50000kB"},
		"1572864":             {"1.5MiB", " 1.5\u00a0MiB", "1536Ki", "1572864 bytes"},
		"2199023255552":       {"2 TiB"},
		"9223372036854775807": {"9223372036854775807"},

		"!50MB (powers of 1,000) or 50MiB": {"50M", "50m", "50Mb"},

		"!is not a size": {"", "GiB", "10iB", "-1", "1MiBMiB", "NaN", "1,500MB", "1MB/s"},
		"!out of range":  {"9000000TiB", "0.1"},
	})
	check(t, exact(ParseByteRate), map[string][]string{
		"52428800":       {"50MiB/s", "50MiB", "50 MiB / sec"},
		"!or 50MiB/s":    {"50M", "50Mb/s"},
		"!is not a rate": {"50MB/min", "50Mbps", "50Mbit/s", "/s", "5/s/s"},
	})
}

func TestParseDuration(t *testing.T) {
	check(t, ParseDuration, map[string][]string{
		"0s":                        {"0", "0s", "P0D"},
		"500ms":                     {"500ms", "PT0.5S", "500000µs"},
		"1m30s":                     {"90s", "1M30S"},
		"1h30m0s":                   {"1h30m", "1.5h", "1 h 30 min", "1H30M", "PT1H30M", "pt90m"},
		"168h0m0s":                  {"7d", "7 Days", "1w", "P7D", "P1W", "6d24h", "6.5d12h", "P6DT24H"},
		"8760h0m0s":                 {"1y", "P1Y"},
		"!6min for minutes or 180d": {"6M", "6 M", "1y6m", "6m2d", "6M12h"},
		"!such as 180d":             {"6mo", "6 months", "P6M"},
		"!write 30ms, 30s":          {"30"},
		"!out of range":             {"99999999d", "200y200y"},
		"!is not a duration": {"", "P", "PT", "d", "-1h", "1d-1h", "PT1H1D", "1h30", "1,5h",
			"+1h", "-PT1H", "1 2 h"},
	})
}

func TestParseTime(t *testing.T) {
	check(t, timeIn(time.UTC), map[string][]string{
		"2023-11-14T22:13:20.000Z": {"1700000000000", "1,700,000,000,000", "1700000000000 ms",
			"1700000000s", "1700000000000000us", "1700000000000000999ns", "2023-11-14 22:13:20.000 UTC",
			"2023-11-15T00:13:20+02:00", "2023-11-15 0:13:20 UTC+2", "2023-11-14T18:43:20-0330"},
		"1970-01-01T00:00:00.000Z": {"0", "1969-12-31T23:59:59.999Z", "-100y"},
		"1970-01-01T00:00:00.001Z": {"1"},
		"1970-01-01T00:00:00.005Z": {"5ms"},
		"2026-01-31T17:59:59.995Z": {"-5ms", "2026-01-31T17:59:59.995"},
		"2026-01-31T17:58:55.000Z": {"-1 min 5 s"},
		"2026-01-31T18:00:00.000Z": {"now", "@now", "2026-01-31 18:00", "2026-01-31T18:00Z"},
		"2026-01-24T00:00:00.000Z": {"2026-01-24", "-7d18h", "1 week 18 hours ago"},

		"!write 1700000000s or 2023-11-14T22:13:20.000Z": {"1700000000", "1700000000us"},

		"!write 1700000000000000us":    {"1700000000000000"},
		"!write 1700000000000000000ns": {"1700000000000000000"},
		"!write 1700000000000ms":       {"1700000000000s"},
		"!write 1700000000.5s":         {"1700000000.5"},
		"!write a date":                {"2026", "20260131", "202601311800", "20260131180000"},
		"!for that long ago":           {"7d", "90s"},
		"!180d":                        {"-6M"},
		"!is not a time": {"", "-", "-1", "--1h", "+1h", "noon", "2026-13-01", "1.5", "01/02/2026",
			"2026-01-31-18:00", "2026-01-31 18:00 CST", "-d", "-1x"},
	})
}

func TestParseLocalTime(t *testing.T) {
	berlin, err := time.LoadLocation("Europe/Berlin")
	if err != nil {
		t.Fatal(err)
	}
	check(t, timeIn(berlin), map[string][]string{
		"2026-03-29T00:59:00.000Z":             {"2026-03-29 01:59", "2026-03-29 00:59 UTC"},
		"2026-03-29T01:00:00.000Z":             {"2026-03-29 03:00"},
		"!does not exist":                      {"2026-03-29 02:30"},
		"!+02:00 or 2026-10-25T02:30:00+01:00": {"2026-10-25 02:30"},
	})
}

func TestConfigValue(t *testing.T) {
	check(t, func(setting string) (string, error) {
		name, value, _ := strings.Cut(setting, "=")
		return ConfigValue(name, value)
	}, map[string][]string{
		"604800000":        {"retention.ms=7d", "retention.ms=604,800,000"},
		"48":               {"log.retention.hours=2d"},
		"1024":             {"segment.bytes=1KiB", "leader.replication.throttled.rate=1KiB/s"},
		"!separately":      {"retention.ms=1000,cleanup.policy=compact"},
		"-1":               {"retention.ms=-1", "log.retention.bytes=unlimited"},
		"7d":               {"ssl.key.password=7d"},
		"1,100":            {"some.list=1,100"},
		"${env:A}":         {"log.retention.ms=${env:A}"},
		"!ambiguous":       {"retention.ms=6M", "retention.bytes=6M"},
		"!number of hours": {"log.retention.hours=90m"},
		"!is not a":        {"retention.ms=1GB", "retention.bytes=7d", "delete.retention.ms=unlimited"},
	})
}

// No parser returns a negative value, and a result parses again to itself.
func FuzzParse(f *testing.F) {
	for _, text := range []string{"1h30.5m", "P1DT1S", "1.5e3MiB/s", "2026-01-31 18:00+2", "-7d"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if d, err := ParseDuration(text); err == nil {
			check(t, ParseDuration, map[string][]string{d.String(): {d.String()}})
		}
		if n, err := exact(ParseByteRate)(text); err == nil {
			check(t, exact(ParseSize), map[string][]string{fmt.Sprint(n): {fmt.Sprint(n)}})
		}
		if millis, _ := ParseTime(text, now); millis < 0 {
			t.Errorf("%q is %d", text, millis)
		}
	})
}
