package config

import (
	"math"
	"strconv"
	"strings"
)

// OffsetReset is a parsed share.auto.offset.reset. The zero value means the latest offset.
type OffsetReset struct {
	Earliest bool
	// ByDuration selects the first record that is at most DurationMs old.
	ByDuration bool
	DurationMs int64
}

func parseOffsetReset(text string) (reset OffsetReset, ok bool) {
	if duration, found := strings.CutPrefix(text, "by_duration:"); found {
		ms, ok := parseISODuration(duration)
		return OffsetReset{ByDuration: true, DurationMs: ms}, ok && ms >= 0
	}
	return OffsetReset{Earliest: text == "earliest"}, text == "earliest" || text == "latest"
}

// parseISODuration converts PnDTnHnMn.nS to milliseconds. As in Java, case is ignored, and the
// duration and each of its components may have a sign.
func parseISODuration(text string) (ms int64, ok bool) {
	sign, rest, _ := strings.Cut(strings.ToUpper(text), "P")
	date, clock, hasClock := strings.Cut(rest, "T")
	if rest == "" || hasClock && clock == "" || sign != "" && sign != "+" && sign != "-" {
		return 0, false
	}
	for _, unit := range []struct {
		part   *string
		letter string
		ms     int64
	}{{&date, "D", 24 * hourMs}, {&clock, "H", hourMs}, {&clock, "M", minuteMs}, {&clock, "S", 1000}} {
		if count, after, found := strings.Cut(*unit.part, unit.letter); found {
			component, ok := durationComponent(count, unit.ms)
			if !ok {
				return 0, false
			}
			ms, *unit.part = ms+component, after
		}
	}
	if sign == "-" {
		ms = -ms
	}
	return ms, date == "" && clock == ""
}

// durationComponent converts a count of units to milliseconds. Only seconds may have a fraction.
func durationComponent(text string, unitMs int64) (ms int64, ok bool) {
	whole, fraction, hasFraction := strings.Cut(strings.Replace(text, ",", ".", 1), ".")
	count, err := strconv.ParseInt(whole, 10, 64)
	limit := math.MaxInt64 / 8 / unitMs // low enough that adding up all components cannot overflow
	if err != nil || count > limit || count < -limit || hasFraction && unitMs != 1000 ||
		len(fraction) > 9 || !isDigits(fraction+"0") {
		return 0, false
	}
	ms = number((fraction + "000")[:3])
	if whole[0] == '-' {
		ms = -ms
	}
	return count*unitMs + ms, true
}
