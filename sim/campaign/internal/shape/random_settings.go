package shape

import (
	"slices"
	"strings"

	"odradek/core/metadata/config"
	"odradek/sim/chance"
	"odradek/sim/model/ask"
)

// Some runs have settings of nodes and topics of which nobody has thought in particular, with any
// value that the table allows. So a new setting takes part by itself. Left out is only what would
// change what the clients of a run may expect, or how much it takes to simulate.

// anySettingsOneIn is how many runs there are for each that has such settings.
const anySettingsOneIn = 4

// anySettingsMax is how many there are at most, for the nodes and for each topic.
const anySettingsMax = 6

// reservedSettings begin the names of a node's settings that a run gives itself, or leaves alone.
func reservedSettings() []string {
	return []string{
		// Where a node is, and what it is called.
		"node.id", "listener", "advertised.", "controller.", "metrics.", "log.dir", "shards",
		// A run has its own: see drawSettings, drawCompaction and Groups.
		config.FlushPolicy, config.AutoCreateTopicsEnable, config.ProducerIDExpirationMs,
		config.FetchMaxBytes, "message.max.", "log.cleaner.", "group.", "offset",
		// Its clients all have to get in, with requests of any size, and to come to an end.
		"max.connections", "connections.max.", "socket.", "queued.max.", "delete.topic.enable",
		// What is acknowledged, and what stays.
		"min.insync.", "unclean.", "log.retention.", "log.cleanup.", "log.message.timestamp.",
		// Thousands of partitions take too long.
		"num.partitions",
		// Who is alone has no use for them, and a cluster needs them to fit each other.
		"broker.heartbeat.", "broker.session.", "inter.broker.", "replica.", "default.replication.",
	}
}

// ReservedTopicSettings are those of topics, in the same way.
func ReservedTopicSettings() []string {
	return []string{config.CleanupPolicy, "retention.", "delete.retention.", "min.insync.",
		"unclean.", "max.message.", "message.timestamp.", "min.clean", "max.compaction.",
		"min.compaction.",
		// Tiered storage is refused, and a local retention must not be longer than the other.
		"remote.", "local.",
	}
}

// DrawRandomSettings draws settings of a table whose names begin with none of some, and that a list
// has not.
func DrawRandomSettings(draw *chance.Stream, table []config.Definition, without []string,
	list []config.Entry) (drawn []config.Entry) {
	for range draw.Below(anySettingsMax + 1) {
		d := anyOf(draw, table, without)
		if d == nil || slices.ContainsFunc(slices.Concat(list, drawn),
			func(e config.Entry) bool { return e.Name == d.Name }) {
			continue
		}
		if value := ask.Value(draw, d); value != "" { // which says that a setting was taken back
			drawn = append(drawn, config.Entry{Name: d.Name, Value: value})
		}
	}
	return drawn
}

// anyOf draws a setting; nil if it is one of those that are left alone.
func anyOf(draw *chance.Stream, table []config.Definition, without []string) *config.Definition {
	d := &table[draw.Below(uint64(len(table)))]
	begins := func(begin string) bool { return strings.HasPrefix(d.Name, begin) }
	if slices.ContainsFunc(without, begins) {
		return nil
	}
	return d
}

// drawAnySettings adds settings of nodes and topics to a run. Nodes that would not start with
// theirs do without.
func (s *Shape) drawAnySettings(draw *chance.Stream) {
	more := slices.Concat(s.Settings, DrawRandomSettings(draw, config.General(), reservedSettings(),
		s.Settings))
	if _, _, err := config.Load(config.Sources{Flags: more}); err == nil {
		s.Settings = more
	}
	for i := range s.Topics {
		t := &s.Topics[i]
		t.Settings = append(t.Settings, DrawRandomSettings(draw, config.Topics(), ReservedTopicSettings(),
			t.Settings)...)
	}
}
