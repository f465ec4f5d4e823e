package avro

import (
	"fmt"
	"math"
	"regexp"
	"time"
)

// clock describes a logical type that counts units since 1970 or since midnight.
type clock struct {
	kind   Kind
	unit   time.Duration
	layout string
}

const (
	day = 24 * time.Hour

	timeLayout  = "15:04:05.999999999"
	localLayout = "2006-01-02T" + timeLayout
)

var clocks = map[string]clock{
	"date":                   {Int, day, time.DateOnly},
	"time-millis":            {Int, time.Millisecond, timeLayout},
	"time-micros":            {Long, time.Microsecond, timeLayout},
	"timestamp-millis":       {Long, time.Millisecond, time.RFC3339Nano},
	"timestamp-micros":       {Long, time.Microsecond, time.RFC3339Nano},
	"timestamp-nanos":        {Long, time.Nanosecond, time.RFC3339Nano},
	"local-timestamp-millis": {Long, time.Millisecond, localLayout},
	"local-timestamp-micros": {Long, time.Microsecond, localLayout},
	"local-timestamp-nanos":  {Long, time.Nanosecond, localLayout},
}

// setLogical interprets the properties. The specification says to ignore an invalid logical type.
func (t *Type) setLogical() {
	name, _ := t.Props.Text("logicalType")
	var valid bool
	switch name {
	case "decimal":
		precision, ok := integer(t.Props.Get("precision"))
		scale, scaled := integer(t.Props.Get("scale"))
		valid = ok && precision > 0 && (scaled || t.Props.Get("scale") == nil) &&
			scale >= 0 && scale <= precision && (t.Kind == Bytes ||
			t.Kind == Fixed && float64(precision) <= math.Log10(2)*(8*float64(t.Size)-1))
		if valid {
			t.Precision, t.Scale = precision, scale
		}
	case "big-decimal":
		valid = t.Kind == Bytes
	case "uuid":
		valid = t.Kind == String || t.Kind == Fixed && t.Size == 16
	case "duration":
		valid = t.Kind == Fixed && t.Size == 12
	default:
		valid = clocks[name].kind == t.Kind
	}
	if valid {
		t.Logical = name
	}
}

// logicalProps returns the names of the properties that define the logical type.
func (t *Type) logicalProps() []string {
	switch {
	case t.Scale > 0:
		return []string{"logicalType", "precision", "scale"}
	case t.Precision > 0:
		return []string{"logicalType", "precision"}
	case t.Logical != "":
		return []string{"logicalType"}
	}
	return nil
}

// time returns the time after n units, if the layout can express it.
func (c clock) time(n int64) (time.Time, bool) {
	seconds, nanos := n*int64(day/time.Second), int64(0)
	if c.unit != day {
		perSecond := int64(time.Second / c.unit)
		seconds, nanos = n/perSecond, n%perSecond*int64(c.unit)
	}
	t := time.Unix(seconds, nanos).UTC()
	if c.layout == timeLayout {
		return t, n >= 0 && n < int64(day/c.unit)
	}
	return t, t.Year() >= 1 && t.Year() <= 9999
}

// parse is the inverse of time.
func (c clock) parse(text string) (int64, error) {
	t, err := time.Parse(c.layout, text)
	if err != nil {
		example := time.Date(2024, 12, 31, 23, 59, 59, 5e8, time.UTC).Format(c.layout)
		return 0, fmt.Errorf("%.40q is not a number or in the form %q", text, example)
	}
	if c.layout == timeLayout {
		t = t.AddDate(1970, 0, 0)
	}
	n := t.Unix() / int64(day/time.Second)
	if c.unit != day {
		n = t.Unix()*int64(time.Second/c.unit) + int64(t.Nanosecond())/int64(c.unit)
	}
	if back, _ := c.time(n); !back.Equal(t) || subNanosecond.MatchString(text) {
		return 0, fmt.Errorf("%.40q does not fit in 64 bits with a resolution of %s", text, c.unit)
	}
	return n, nil
}

// subNanosecond matches the digits that time.Parse discards.
var subNanosecond = regexp.MustCompile(`[.,]\d{9}0*[1-9]`)
