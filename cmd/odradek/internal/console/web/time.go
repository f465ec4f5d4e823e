package web

import (
	"fmt"
	"html/template"
	"reflect"
	"time"
	_ "time/tzdata" // for hosts without time zone files

	"odradek/core/base/units"
)

// timeElement returns the markup for Unix milliseconds. The server always writes UTC, and time.js
// converts it to the user's zone.
func timeElement(millis reflect.Value) template.HTML {
	if millis.Int() < 0 {
		return Unknown
	}
	return template.HTML(fmt.Sprintf(`<time datetime="%s">%[1]s</time>`,
		units.Timestamp(millis.Int()))) // a formatted timestamp has no markup
}

// Time returns the field "time" in Unix milliseconds. Text without a zone is read in the zone of
// the field "tz", or else in UTC. The zone is never a setting of the session or the server, so a
// URL means the same to every user. Forms use the templates "time-input" and "time-zone".
func (r *Request) Time(now time.Time) (millis int64, err error) {
	text, name := r.Field("time"), r.Field("tz")
	zone, err := time.LoadLocation(name)
	if err != nil || zone == time.Local {
		if zone = time.UTC; needsZone(text, now) {
			return 0, Invalid("Unknown time zone %.40q. Add UTC or an offset such as +02:00 to the time.",
				name)
		}
	}
	if millis, err = units.ParseTimeIn(text, now, zone); err != nil {
		return 0, Invalid("Invalid time: %v.", err)
	}
	return millis, nil
}

// ZonedTime returns the instant of the field "time" in RFC 3339 form if it depends on the field
// "tz", and otherwise "". A page in another zone must not show the field's text unchanged.
func (v *View) ZonedTime() string {
	now := time.Now()
	if millis, err := v.Time(now); err == nil && needsZone(v.Field("time"), now) {
		return units.Timestamp(millis).String()
	}
	return ""
}

// needsZone reports whether text is a valid time whose meaning depends on the zone.
func needsZone(text string, now time.Time) bool {
	utc, _ := units.ParseTimeIn(text, now, time.UTC) // invalid text is invalid in both zones
	west, _ := units.ParseTimeIn(text, now, time.FixedZone("", -3600))
	return utc != west
}
