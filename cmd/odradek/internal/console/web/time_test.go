package web

import (
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"odradek/core/base/units"
)

func TestTimeZoneOfAForm(t *testing.T) {
	const berlin = "Europe/Berlin"
	for _, c := range []struct {
		text, zone, want string
		zoned            bool
	}{
		{"2026-07-01 12:00", "", "2026-07-01T12:00", true},
		{"2026-07-01 12:00", berlin, "2026-07-01T10:00", true},
		{"2026-01-01", berlin, "2025-12-31T23:00", true},
		{"2026-07-01 12:00:00.000 UTC", berlin, "2026-07-01T12:00", false},
		{"2026-10-25 02:30:00.000 +01:00", berlin, "2026-10-25T01:30", false},
		{"2026-10-25 02:30", berlin, "Invalid time", false},
		{"2026-03-29 02:30", berlin, "Invalid time", false},
		{"2026-07-01 12:00", "Local", "Unknown time zone", false},
		{"2026-07-01 12:00", "Etc/Unknown", "Unknown time zone", false},
		{"2026-07-01 12:00 -03:30", "Etc/Unknown", "2026-07-01T15:30", false},
		{"-2h", berlin, "2026-11-30T22:00", false},
	} {
		r := &Request{Request: &http.Request{Form: url.Values{"time": {c.text}, "tz": {c.zone}}}}
		millis, err := r.Time(time.Date(2026, 12, 1, 0, 0, 0, 0, time.UTC))
		got, zoned := units.Timestamp(millis).String(), (&View{Request: r}).ZonedTime()
		if err != nil {
			got = err.Error()
		}
		if !strings.HasPrefix(got, c.want) || (zoned != "") != c.zoned {
			t.Errorf("%s in %q: got %s and %q", c.text, c.zone, got, zoned)
		}
	}
}
