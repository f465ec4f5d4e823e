package shape

import (
	"slices"
	"strings"

	"odradek/core/metadata/config"
	"odradek/core/protocol/statetopic"
	"odradek/sim/chance"
	"odradek/sim/model/generate"
)

// Some runs set randomly chosen node and topic settings to random valid values, so new settings are
// covered automatically. Only settings that affect the clients' expectations or the cost of
// simulation are excluded.

// One run in randomSettingsOneIn has random settings.
const randomSettingsOneIn = 4

// randomSettingsMax limits the random settings for the nodes and for each topic.
const randomSettingsMax = 6

// reservedSettings lists the prefixes of node settings that are not randomized.
func reservedSettings() []string {
	return []string{
		// Addresses and identity.
		"node.id", "listener", "advertised.", "controller.", "metrics.", "log.dir", "shards",
		// Set elsewhere: see drawSettings, drawCompaction and Groups. So are those in lifetimes.go.
		config.FlushPolicy, config.AutoCreateTopicsEnable, "message.max.", "log.cleaner.", "group.",
		"offset",
		// All clients must be able to connect, send requests of any size and finish.
		"max.connections", "socket.", "delete.topic.enable", config.MaxDecompressedMessageBytes,
		// Durability and retention.
		"min.insync.", "unclean.", "log.retention.", "log.cleanup.", "log.message.timestamp.",
		// Thousands of partitions take too long.
		"num.partitions",
		// A single node does not use these settings, and in a cluster their values depend on each other.
		"broker.heartbeat.", "broker.session.", "inter.broker.", "replica.", "default.replication.",
	}
}

// ReservedTopicSettings lists the prefixes of topic settings that are not randomized.
func ReservedTopicSettings() []string {
	return []string{config.CleanupPolicy, "retention.", "delete.retention.", "min.insync.",
		"unclean.", "max.message.", "message.timestamp.", "min.clean", "max.compaction.",
		"min.compaction.", config.MaxDecompressedMessageBytes, statetopic.Setting,
		// The settings of tiered storage depend on each other and on an object store.
		"remote.", "local.",
	}
}

// DrawRandomSettings chooses settings from table and gives them random values. It skips those whose
// names start with a prefix in without, and those already in list.
func DrawRandomSettings(draw *chance.Stream, table []config.Definition, without []string,
	list []config.Entry) (drawn []config.Entry) {
	for range draw.Below(randomSettingsMax + 1) {
		d := anyOf(draw, table, without)
		if d == nil || slices.ContainsFunc(slices.Concat(list, drawn),
			func(e config.Entry) bool { return e.Name == d.Name }) {
			continue
		}
		// skip an empty value, which would delete the setting
		if value := generate.Value(draw, d); value != "" {
			drawn = append(drawn, config.Entry{Name: d.Name, Value: value})
		}
	}
	return drawn
}

// anyOf chooses a setting, or returns nil if the choice is reserved.
func anyOf(draw *chance.Stream, table []config.Definition, without []string) *config.Definition {
	d := &table[draw.Below(uint64(len(table)))]
	begins := func(begin string) bool { return strings.HasPrefix(d.Name, begin) }
	if slices.ContainsFunc(without, begins) {
		return nil
	}
	return d
}

// addRandomSettings adds random node and topic settings. Node settings that would prevent startup
// are dropped.
func (s *Shape) addRandomSettings(draw *chance.Stream) {
	without := reservedSettings()
	for _, row := range nodeLifetimes {
		without = append(without, row.name)
	}
	more := slices.Concat(s.Settings, DrawRandomSettings(draw, config.General(), without, s.Settings))
	if _, _, err := config.Load(config.Sources{Flags: more}); err == nil {
		s.Settings = more
	}
	for i := range s.Topics {
		t := &s.Topics[i]
		t.Settings = append(t.Settings, DrawRandomSettings(draw, config.Topics(), ReservedTopicSettings(),
			t.Settings)...)
	}
}
