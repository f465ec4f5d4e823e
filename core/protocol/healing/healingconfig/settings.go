package healingconfig

import (
	"slices"
	"strconv"
	"strings"

	"odradek/core/kafka"
)

// The names of the settings.
const (
	Mode            = "cluster.healing.mode"
	Delay           = "cluster.healing.delay.ms"
	Interval        = "cluster.healing.interval.ms"
	Pause           = "cluster.healing.pause.ms"
	Rate            = "cluster.healing.bytes.per.second"
	MovesMax        = "cluster.healing.max.moves"
	FailedMax       = "cluster.healing.max.failed.percent"
	DiskHigh        = "cluster.healing.disk.high.percent"
	DiskLow         = "cluster.healing.disk.low.percent"
	ExcludedBrokers = "cluster.healing.excluded.brokers"
	DrainedBrokers  = "cluster.healing.drained.brokers"
	ExcludedTopics  = "cluster.healing.excluded.topics"
)

// The values of Mode.
const (
	Off     = "off"
	Plan    = "plan"
	Repair  = "repair"
	Balance = "balance"
)

// ForeignRestriction returns the name of a setting that disables or restricts Confluent's balancer,
// or "". Its author does not expect this healer's moves either. get returns "" for an unset name.
func ForeignRestriction(get func(name string) string) string {
	const prefix = "confluent.balancer."
	if strings.EqualFold(strings.TrimSpace(get(prefix+"enable")), "false") {
		return prefix + "enable"
	}
	for _, name := range []string{prefix + "heal.broker.failure.threshold.ms",
		prefix + "exclude.topic.names", prefix + "exclude.topic.prefixes"} {
		if strings.TrimSpace(get(name)) != "" {
			return name
		}
	}
	return ""
}

// ParseBrokers parses a value of ExcludedBrokers or DrainedBrokers. It skips invalid items.
func ParseBrokers(list string) (ids []kafka.BrokerID) {
	for item := range strings.SplitSeq(list, ",") {
		if id, err := strconv.ParseInt(strings.TrimSpace(item), 10, 32); err == nil {
			ids = append(ids, kafka.BrokerID(id))
		}
	}
	return ids
}

// ExcludesTopic reports whether the items of ExcludedTopics match a topic. Each is a name, or
// a prefix followed by an asterisk.
func ExcludesTopic(items []string, topic string) bool {
	return slices.ContainsFunc(items, func(item string) bool {
		prefix, isPrefix := strings.CutSuffix(item, "*")
		return item == topic || (isPrefix && strings.HasPrefix(topic, prefix))
	})
}
