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

func TestDuration(t *testing.T) {
	for d, want := range map[time.Duration]string{
		0: "0 s", 12 * time.Millisecond: "12 ms", 59999 * time.Millisecond: "59.9 s",
		70 * time.Second: "1 min 10 s", time.Hour: "1 h", 50 * time.Hour: "2 d 2 h",
	} {
		if got := Duration(d); got != want {
			t.Errorf("%v: got %q, want %q", d, got, want)
		}
	}
}
