package admin

import (
	"fmt"
	"math"
	"strconv"
	"strings"

	"odradek/core/base/units"
	"odradek/core/quota"
)

type quotaUnit struct {
	name string
	size float64
}

// quotaUnits returns the units of a quota by descending size, and the suffix that follows them.
func quotaUnits(kind quota.Kind) (sizes []quotaUnit, suffix string) {
	switch kind {
	case quota.Produce, quota.Fetch:
		return []quotaUnit{{"GiB", 1 << 30}, {"GB", 1e9}, {"MiB", 1 << 20}, {"MB", 1e6},
			{"KiB", 1 << 10}, {"kB", 1e3}, {"B", 1}}, "/s"
	case quota.RequestTime:
		return nil, "%"
	}
	return nil, "/s"
}

// ParseQuota parses a positive value such as 10MB/s, 50% or 5/s. The unit and suffix are optional.
func ParseQuota(kind quota.Kind, text string) (float64, error) {
	number, example := units.TrimPerSecond(text), "5/s"
	switch kind {
	case quota.Produce, quota.Fetch:
		if rate, err := units.ParseByteRate(text); err != nil || rate > 0 {
			return float64(rate), err
		}
		example = "10MB/s"
	case quota.RequestTime:
		number, example = strings.TrimSuffix(text, "%"), "50%"
	}
	value, err := strconv.ParseFloat(strings.TrimSpace(number), 64)
	if err == nil && value > 0 && !math.IsInf(value, 0) {
		return value, nil
	}
	return 0, fmt.Errorf("%.60q is not a positive value such as %s", text, example)
}

// FormatQuota formats a value exactly, in the largest unit that divides it evenly. separator goes
// between the number and a byte unit.
func FormatQuota(kind quota.Kind, value float64, separator string) string {
	sizes, suffix := quotaUnits(kind)
	for _, unit := range sizes {
		if math.Mod(value, unit.size) == 0 {
			return QuotaNumber(value/unit.size) + separator + unit.name + suffix
		}
	}
	return QuotaNumber(value) + suffix
}

// QuotaNumber formats a value without a unit or an exponent.
func QuotaNumber(value float64) string {
	return strconv.FormatFloat(min(value, math.MaxFloat64), 'f', -1, 64)
}
