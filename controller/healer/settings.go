package healer

import (
	"slices"
	"strings"
	"time"

	"odradek/controller"
	"odradek/controller/ledger"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/protocol/healing/healingconfig"
)

// Settings are the values of cluster.healing.*.
type Settings struct {
	Mode           string
	Interval       time.Duration
	BytesPerSecond int64

	delay, pause            time.Duration
	movesMax, failedPercent int
	highPercent, lowPercent int
	excludedBrokers         []kafka.BrokerID
	drainedBrokers          []kafka.BrokerID
	excludedTopics          []string
}

// SettingsOf returns the settings of a node.
func SettingsOf(v controller.View) Settings {
	layers := v.Layers()
	number := func(name string) int64 {
		value, _ := layers.Integer(name)
		return value
	}
	mode, source, _ := layers.BrokerValue(healingconfig.Mode)
	if source == config.FromDefault {
		mode = ledger.DefaultMode(v.Image)
	}
	brokers, _, _ := layers.BrokerValue(healingconfig.ExcludedBrokers)
	drained, _, _ := layers.BrokerValue(healingconfig.DrainedBrokers)
	topics, _, _ := layers.BrokerValue(healingconfig.ExcludedTopics)
	high := number(healingconfig.DiskHigh)
	return Settings{
		Mode:            mode,
		Interval:        kafka.Milliseconds(number(healingconfig.Interval)),
		BytesPerSecond:  number(healingconfig.Rate),
		delay:           kafka.Milliseconds(number(healingconfig.Delay)),
		pause:           kafka.Milliseconds(layers.DynamicNumber(healingconfig.Pause)),
		movesMax:        int(number(healingconfig.MovesMax)),
		failedPercent:   int(number(healingconfig.FailedMax)),
		highPercent:     int(high),
		lowPercent:      int(min(high, number(healingconfig.DiskLow))),
		excludedBrokers: healingconfig.ParseBrokers(brokers),
		drainedBrokers:  healingconfig.ParseBrokers(drained),
		excludedTopics:  strings.FieldsFunc(topics, func(r rune) bool { return r == ',' }),
	}
}

// Repairs reports whether the mode allows repairs.
func (s Settings) Repairs() bool {
	return s.Mode == healingconfig.Repair || s.Mode == healingconfig.Balance
}

// excludes reports whether an operator has excluded or drained a broker.
func (s *Settings) excludes(id kafka.BrokerID) bool {
	return slices.Contains(s.excludedBrokers, id) || slices.Contains(s.drainedBrokers, id)
}

// reportAgeMax is the age up to which a usage report is fresh.
func (s *Settings) reportAgeMax() time.Duration { return 3 * s.Interval }

// settleTime is how long the brokers must be stable before rack repairs and balancing.
func (s *Settings) settleTime() time.Duration { return min(s.delay, time.Minute) }

// stallTime is how long a move may make no progress.
func (s *Settings) stallTime() time.Duration { return max(s.delay, 12*s.Interval) }

// checkpointInterval is how much of an absence or a pause a failover may lose.
func (s *Settings) checkpointInterval() time.Duration { return min(s.delay/8, time.Minute) }
