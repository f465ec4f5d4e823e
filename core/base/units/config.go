package units

import (
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"
	"time"
)

const bytesPerSecond = "bytes per second"

var (
	rateConfig = regexp.MustCompile(`\.(bytes\.per\.second|throttled\.rate)$`)
	sizeConfig = regexp.MustCompile(`\.(bytes|bytes\.between\.snapshots|(buffer|receive)\.size)$`)
	// unlimitedConfig matches the configs for which -1 means no limit.
	unlimitedConfig = regexp.MustCompile(`^(log\.)?(local\.)?retention\.[a-z]+$`)
)

// ConfigUnit returns the unit that the suffix of a Kafka config name implies, in the plural, or "".
// length is the duration of a time unit, and zero for other units.
func ConfigUnit(name string) (unit string, length time.Duration) {
	switch suffix := name[strings.LastIndexByte(name, '.')+1:]; {
	case suffix == "ms":
		return "milliseconds", time.Millisecond
	case suffix == "seconds", suffix == "minutes", suffix == "hours":
		return suffix, timeUnit(suffix)
	case rateConfig.MatchString(name):
		return bytesPerSecond, 0
	case sizeConfig.MatchString(name):
		return "bytes", 0
	}
	return "", 0
}

// ConfigValue converts a value such as 7d, 1GiB or "unlimited" to the number that brokers expect
// for the named config. Plain numbers, config provider references and the values of configs without
// a unit are left for the broker to validate.
func ConfigValue(name, value string) (string, error) {
	unit, length := ConfigUnit(name)
	plain := Ungroup(normalize(value))
	if unit == "" || plain == "" || strings.Contains(value, "${") {
		return value, nil
	}
	if _, err := strconv.ParseFloat(plain, 64); err == nil {
		return plain, nil
	}
	if strings.EqualFold(plain, "unlimited") && unlimitedConfig.MatchString(name) {
		return "-1", nil
	}
	if strings.Contains(plain, "=") {
		return "", fmt.Errorf("%s: the value contains another config: set each one separately", name)
	}
	n, err := configNumber(plain, unit, length)
	if err != nil {
		return "", fmt.Errorf("%s: %w", name, err)
	}
	return strconv.FormatInt(n, 10), nil
}

func configNumber(value, unit string, length time.Duration) (int64, error) {
	if length > 0 {
		d, err := ParseDuration(value)
		if d%length != 0 {
			err = fmt.Errorf("%.60q is not a whole number of %s", value, unit)
		}
		return int64(d / length), err
	}
	parse := ParseSize
	if unit == bytesPerSecond {
		parse = ParseByteRate
	}
	size, err := parse(value)
	return int64(size), err
}

// ReadableConfig returns a size or duration in larger units, or "" if it needs no conversion.
func ReadableConfig(name, value string) string {
	unit, length := ConfigUnit(name)
	switch n, err := strconv.ParseInt(value, 10, 64); {
	case err != nil:
	case n == math.MaxInt64, n == -1 && strings.Contains(name, "retention."):
		return "unlimited"
	case unit == "bytes" && n >= 1024:
		return ByteSize(n).String()
	case length > 0 && n > 0 && n <= math.MaxInt64/int64(length):
		return Duration(time.Duration(n) * length)
	}
	return ""
}
