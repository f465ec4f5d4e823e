package units

import (
	"strconv"
	"strings"
	"time"
)

// ConfigUnit returns the unit that the suffix of a Kafka config name implies, in the plural, or "".
// length is the duration of a time unit, and zero for other units.
func ConfigUnit(name string) (unit string, length time.Duration) {
	switch suffix := name[strings.LastIndexByte(name, '.')+1:]; suffix {
	case "bytes":
		return suffix, 0
	case "ms":
		return "milliseconds", time.Millisecond
	case "seconds":
		return suffix, time.Second
	case "minutes":
		return suffix, time.Minute
	case "hours":
		return suffix, time.Hour
	}
	return "", 0
}

// ConfigNumber converts a value such as 7d or 1GiB to the unit of the named config. ok is false for
// a plain number and for a value that cannot be converted.
func ConfigNumber(name, value string) (number int64, unit string, ok bool) {
	unit, length := ConfigUnit(name)
	if _, err := strconv.ParseFloat(value, 64); err == nil || unit == "" {
		return 0, unit, false
	}
	if length == 0 {
		var size ByteSize
		err := size.Set(value)
		return int64(size), unit, err == nil
	}
	d, err := ParseDuration(value)
	return int64(d / length), unit, err == nil && d%length == 0
}
