package mapping

import (
	"errors"
	"regexp"
	"time"

	"odradek/connect/data"
	"odradek/connect/internal/temporal"
)

func sinceEpoch(s *data.Schema) bool { return temporal.UnitOf(s).Origin == temporal.Epoch }

func formatInstant(n int64, from *data.Schema) (any, error) {
	t, ok := temporal.Time(n, temporal.UnitOf(from).Length)
	if !ok {
		return nil, errors.New("the time is out of range")
	}
	return t.Format(time.RFC3339Nano), nil
}

// subNanosecond matches the digits that time.Parse discards.
var subNanosecond = regexp.MustCompile(`\.\d{9}0*[1-9]`)

func parseInstant(text string, to *data.Schema) (any, error) {
	t, err := time.Parse(time.RFC3339Nano, text)
	if err != nil {
		return nil, errors.New("the string is not a timestamp such as 2026-03-01T17:30:00Z")
	}
	unit := temporal.UnitOf(to).Length
	count, inRange := temporal.Count(t, unit)
	n, fits := Narrow(count, to.Type)
	if !inRange || !fits || !t.Truncate(unit).Equal(t) || subNanosecond.MatchString(text) {
		return nil, inexact(to)
	}
	return n, nil
}
