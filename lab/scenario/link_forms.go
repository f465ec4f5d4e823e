package scenario

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"odradek/core/base/units"
)

// speedStatements set the properties of links and disks. They may precede the declarations.
var speedStatements = []string{"latency", "bandwidth", "packet-loss", "disk"}

// unlimited is the bandwidth of a link without a limit.
const unlimited = "unlimited"

func linkStatements() []*Form {
	delay := Duration(0, time.Minute)
	between := Field{Name: "between", Type: targetType(anyMachine), Repeated: true,
		Summary: "only the links between any two of these, or within it if there is one, " +
			"as in between=brokers"}
	return []*Form{{
		Name: "latency", Example: "latency 40ms between=broker-1,broker-2",
		Summary: "Sets the one-way delay of links from now on. The default is 1ms. " +
			"A statement with between= takes precedence over one without.",
		Args: []Field{{Name: "duration", Type: delay}},
		Options: []Field{between, {Name: "jitter", Type: delay, Overridable: true,
			Summary: "the largest random addition, uniformly distributed; a tenth of the delay by default"}},
		Check: checkLinks,
	}, {
		Name: "bandwidth", Example: "bandwidth 1MB/s between=broker-1,broker-2",
		Summary: "Limits the bytes per second in each direction of links. All connections between two " +
			"of the targets share one limit, as those between two sites do. The default is unlimited.",
		Args:    []Field{{Name: "rate", Type: Type{"RATE", parseBandwidth}}},
		Options: []Field{between},
		Check:   checkLinks,
	}, {
		Name: "packet-loss", Example: "packet-loss 1% between=broker-1,broker-2",
		Summary: "Loses a share of the packets on links. TCP sends them again: after a round trip, or " +
			"200 ms later if they are among the last three of a message.",
		Args:    []Field{{Name: "percent", Type: Type{"PERCENT", parseLoss}}},
		Options: []Field{between},
		Check:   checkLinks,
	}}
}

// parseBandwidth returns bytes per second, or 0 for no limit.
func parseBandwidth(text string, _ *Scope) (string, error) {
	const rateMin, rateMax = 1000, 2_000_000_000
	if text == unlimited {
		return "0", nil
	}
	if strings.Contains(text, "bit") || strings.HasSuffix(text, "bps") {
		return "", fmt.Errorf("%.40s is in bits; divide it by 8, and write bytes, as in 10MB/s", text)
	}
	rate, err := units.ParseByteRate(text)
	if err != nil {
		return "", err
	}
	if rate < rateMin || rate > rateMax {
		return "", fmt.Errorf("expected a rate from 1kB/s to 2GB/s, or %s, not %.40s", unlimited, text)
	}
	return strconv.FormatInt(int64(rate), 10), nil
}

// parseLoss returns parts per million.
func parseLoss(text string, _ *Scope) (string, error) {
	number, hasUnit := strings.CutSuffix(text, "%")
	percent, err := strconv.ParseFloat(number, 64)
	inRange := (percent >= 0.0001 && percent <= 50) || percent == 0
	if err != nil || !inRange || (!hasUnit && percent != 0) {
		return "", fmt.Errorf("expected a percentage up to 50%%, such as 0.5%%, not %.40q", text)
	}
	return strconv.Itoa(int(math.Round(percent * 10_000))), nil
}

func checkLinks(s *Statement, scope *Scope) error {
	ends := slices.Compact(slices.Clone(s.List("between")))
	if len(ends) == 1 && !scope.IsGroup(ends[0]) {
		return fmt.Errorf("a link has two ends; for all of its links, write between=%s,all", ends[0])
	}
	return nil
}
