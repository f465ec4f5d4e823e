package configs

import (
	"strconv"
	"strings"

	"odradek/internal/app/console/web"
	"odradek/internal/base/units"
)

// PlainValue converts a value such as "7 d", "4MiB" or "2,000" to the number that brokers expect.
// It leaves other values for the broker to validate.
func PlainValue(name, value string) string {
	// "unlimited" is -1 for retention.* and local.retention.*. Match by prefix to exclude
	// delete.retention.ms, which cannot be unlimited.
	if strings.EqualFold(value, "unlimited") &&
		strings.HasPrefix(strings.TrimPrefix(name, "local."), "retention.") {
		return "-1"
	}
	compact := value
	if _, length := units.ConfigUnit(name); length > 0 {
		compact = web.CompactDuration(value)
	}
	if number, _, ok := units.ConfigNumber(name, compact); ok {
		return strconv.FormatInt(number, 10)
	}
	return web.Ungroup(value)
}
