package admin

import (
	"math"
	"strconv"
	"strings"

	"odradek/core/quota"
)

type quotaUnit struct {
	name string
	size float64
}

// quotaUnits returns the units of a quota by descending size, and the suffix that follows them.
func quotaUnits(kind quota.Kind) (units []quotaUnit, suffix string) {
	switch kind {
	case quota.Produce, quota.Fetch:
		return []quotaUnit{{"GiB", 1 << 30}, {"GB", 1e9}, {"MiB", 1 << 20}, {"MB", 1e6},
			{"KiB", 1 << 10}, {"kB", 1e3}, {"KB", 1e3}, {"B", 1}}, "/s"
	case quota.RequestTime:
		return nil, "%"
	}
	return nil, "/s"
}

// ParseQuota parses a value such as 10MB/s, 50% or 5/s. The unit and suffix are optional. ok is
// false unless the value is positive and finite.
func ParseQuota(kind quota.Kind, text string) (value float64, ok bool) {
	units, suffix := quotaUnits(kind)
	number, size := strings.TrimSuffix(text, suffix), 1.0
	for _, unit := range units {
		if rest, ok := strings.CutSuffix(number, unit.name); ok {
			number, size = rest, unit.size
			break
		}
	}
	value, err := strconv.ParseFloat(strings.TrimSpace(number), 64)
	if units != nil {
		value = math.Round(value * size)
	}
	return value, err == nil && value > 0 && !math.IsInf(value, 0)
}

// FormatQuota formats a value exactly, in the largest unit that divides it evenly. separator goes
// between the number and a byte unit.
func FormatQuota(kind quota.Kind, value float64, separator string) string {
	units, suffix := quotaUnits(kind)
	for _, unit := range units {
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
