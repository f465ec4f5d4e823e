package bridge

import (
	"fmt"
	"slices"
	"strings"

	"odradek/core/metadata/config"
	"odradek/sim/cluster"
)

// defaults are the broker settings that differ from a real node's.
var defaults = []string{
	// Small internal topics and buffers.
	"offsets.topic.num.partitions=3",
	"transaction.state.log.num.partitions=3",
	"share.coordinator.state.topic.num.partitions=3",
	"log.cleaner.dedupe.buffer.size=2097152",
	// Disks are in memory, so retention and compaction must free space promptly.
	"log.segment.bytes=8388608",
	"offsets.topic.segment.bytes=2097152",
	"transaction.state.log.segment.bytes=2097152",
	"share.coordinator.state.topic.segment.bytes=2097152",
	"metadata.log.max.record.bytes.between.snapshots=1048576",
	"log.retention.check.interval.ms=5000",
	"log.segment.delete.delay.ms=1000",
	// A run has several rebalances within seconds.
	"group.initial.rebalance.delay.ms=0",
	"group.streams.initial.rebalance.delay.ms=0",
	"group.consumer.heartbeat.interval.ms=500",
	"group.consumer.min.heartbeat.interval.ms=500",
	"group.share.heartbeat.interval.ms=500",
	"group.share.min.heartbeat.interval.ms=500",
	"group.streams.heartbeat.interval.ms=500",
	"group.streams.min.heartbeat.interval.ms=500",
	// Each crash uses up a delivery attempt. A record that reaches the limit is reported as lost.
	"group.share.delivery.count.limit=10",
}

// CheckSettings returns the error that Start would return for invalid settings.
func CheckSettings(c Config) error {
	_, _, err := parseSettings(c)
	return err
}

// parseSettings returns the settings that all brokers share.
func parseSettings(c Config) (entries []config.Entry, warnings []string, err error) {
	for _, setting := range slices.Concat(defaults, c.Settings) {
		name, value, ok := strings.Cut(setting, "=")
		if !ok {
			return nil, nil, fmt.Errorf("broker setting %.80q: expected NAME=VALUE", setting)
		}
		name = strings.TrimSpace(name)
		if err := cluster.CheckChangeable(name); err != nil {
			return nil, nil, err
		}
		entries = append(entries, config.Entry{Name: name, Value: value})
	}
	_, warnings, err = config.Load(config.Sources{Flags: entries, FlagPrefix: "broker setting "})
	return entries, warnings, err
}

// ListenerAddress returns the simulated address of an entry of Config.Listeners on a broker. Both
// are indexes from 0.
func ListenerAddress(listener, broker int) string {
	return fmt.Sprintf("broker-%d:%d", broker+1, 9100+listener)
}

// listenerSettings returns the listeners of the broker with the given index.
func listenerSettings(c Config, broker int) []config.Entry {
	bound := fmt.Sprintf("PLAINTEXT://broker-%d:9092", broker+1)
	if c.Nodes > 1 {
		bound += fmt.Sprintf(",CONTROLLER://broker-%d:9093", broker+1)
	}
	advertised := bound
	protocols := "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT"
	for i, addresses := range c.Listeners {
		bound += fmt.Sprintf(",BRIDGE%d://%s", i, ListenerAddress(i, broker))
		advertised += fmt.Sprintf(",BRIDGE%d://%s", i, addresses[broker])
		protocols += fmt.Sprintf(",BRIDGE%d:PLAINTEXT", i)
	}
	return []config.Entry{
		{Name: config.Listeners, Value: bound},
		{Name: config.AdvertisedListeners, Value: advertised},
		{Name: config.ListenerProtocolMap, Value: protocols},
	}
}
