package config_test

import (
	"slices"
	"strings"
	"testing"

	"odradek/core/batch"
	"odradek/core/metadata/config"
)

// TestGroupSettingsAreTyped checks the settings that are not plain numbers.
func TestGroupSettingsAreTyped(t *testing.T) {
	node, warnings := load(t, config.Sources{FileName: "f", File: `
group.coordinator.rebalance.protocols=classic
group.consumer.assignors=range, uniform,range
group.consumer.migration.policy=Upgrade
offsets.retention.minutes=2
offsets.topic.compression.codec=3
offsets.topic.replication.factor=+2
`})
	got := node.Groups
	if got.ConsumerProtocol || !slices.Equal(got.Consumer.Assignors, []string{"range", "uniform"}) ||
		got.Consumer.MigrationPolicy != "upgrade" || got.Offsets.RetentionMs != 120_000 ||
		got.Offsets.TopicCompression != batch.LZ4 || len(warnings) > 0 {
		t.Errorf("%+v %v", got, warnings)
	}
}

// TestGroupSettingsAgainstKafka loads settings that Kafka 4.3 rejects at startup and expects
// Kafka's messages. Load prefixes the setting's name to a message that omits it.
func TestGroupSettingsAgainstKafka(t *testing.T) {
	for _, c := range []struct{ settings, want string }{
		{"group.coordinator.rebalance.protocols=consumer",
			"group.coordinator.rebalance.protocols=consumer: Disabling the 'classic' protocol is not" +
				" supported."},
		{"group.coordinator.rebalance.protocols=", "Configuration" +
			" 'group.coordinator.rebalance.protocols' must not be empty. Valid values include:" +
			" [consumer, classic, share, streams]"},
		{"group.coordinator.rebalance.protocols=Classic", "Invalid value Classic for configuration" +
			" group.coordinator.rebalance.protocols: String must be one of: consumer, classic, share," +
			" streams"},
		{"group.consumer.migration.policy=up", "Invalid value up for configuration" +
			" group.consumer.migration.policy: String must be one of (case insensitive): DISABLED," +
			" DOWNGRADE, UPGRADE, BIDIRECTIONAL"},
		{"offsets.topic.replication.factor=40000", "Invalid value 40000 for configuration" +
			" offsets.topic.replication.factor: Not a number of type SHORT"},
		{"group.consumer.heartbeat.interval.ms=4000", "group.consumer.heartbeat.interval.ms must be" +
			" greater than or equal to group.consumer.min.heartbeat.interval.ms"},
		{"group.consumer.heartbeat.interval.ms=16000", "group.consumer.heartbeat.interval.ms must be" +
			" less than or equal to group.consumer.max.heartbeat.interval.ms"},
		{"group.consumer.max.heartbeat.interval.ms=4000", "group.consumer.max.heartbeat.interval.ms" +
			" must be greater than or equal to group.consumer.min.heartbeat.interval.ms"},
		{"group.consumer.session.timeout.ms=44000", "group.consumer.session.timeout.ms must be" +
			" greater than or equal to group.consumer.min.session.timeout.ms"},
		{"group.consumer.session.timeout.ms=61000", "group.consumer.session.timeout.ms must be less" +
			" than or equal to group.consumer.max.session.timeout.ms"},
		{"group.consumer.max.session.timeout.ms=44000", "group.consumer.max.session.timeout.ms must" +
			" be greater than or equal to group.consumer.min.session.timeout.ms"},
		{"group.consumer.heartbeat.interval.ms=45000 group.consumer.max.heartbeat.interval.ms=45000",
			"group.consumer.heartbeat.interval.ms must be less than group.consumer.session.timeout.ms"},
		{"group.consumer.assignment.interval.ms=16000", "group.consumer.assignment.interval.ms must" +
			" be less than or equal to group.consumer.max.assignment.interval.ms"},
		{"group.consumer.min.assignment.interval.ms=2000", "group.consumer.assignment.interval.ms" +
			" must be greater than or equal to group.consumer.min.assignment.interval.ms"},
		{"group.consumer.min.assignment.interval.ms=16000", "group.consumer.max.assignment.interval.ms" +
			" must be greater than or equal to group.consumer.min.assignment.interval.ms"},
	} {
		_, _, err := config.Load(config.Sources{FileName: "f",
			File: strings.ReplaceAll(c.settings, " ", "\n")})
		if err == nil {
			t.Errorf("%s was taken", c.settings)
			continue
		}
		if got := strings.TrimPrefix(err.Error(), "f line 1: "); got != c.want {
			t.Errorf("%s:\n got %s\nwant %s", c.settings, got, c.want)
		}
	}
	for _, valid := range []string{"group.min.session.timeout.ms=10\ngroup.max.session.timeout.ms=5",
		"group.consumer.heartbeat.interval.ms=15000", "group.consumer.session.timeout.ms=60000",
		"group.consumer.assignment.interval.ms=0"} {
		if _, _, err := config.Load(config.Sources{File: valid}); err != nil {
			t.Errorf("%s: %v", valid, err)
		}
	}
}

func TestIneffectiveSettingsWarn(t *testing.T) {
	for setting, want := range map[string]string{
		"group.coordinator.rebalance.protocols=classic,consumer,share": "line 1: share in" +
			" group.coordinator.rebalance.protocols has no effect. ",
		"group.coordinator.append.linger.ms=5": "line 1:" +
			" group.coordinator.append.linger.ms has no effect. ",
		"group.streams.max.siz=5":          "line 1: group.streams.max.siz has no effect",
		"share.auto.offset.reset=earliest": "line 1: share.auto.offset.reset has no effect",
		"group.coordinator.threads=5": "line 1:" +
			" group.coordinator.threads has no effect:",
	} {
		_, warnings, err := config.Load(config.Sources{File: setting})
		if err != nil || len(warnings) != 1 || !strings.Contains(warnings[0], want) {
			t.Errorf("%s: %v %v", setting, warnings, err)
		}
	}
}

// A dynamic value may be outside the limits with which the node is later restarted.
func TestIntervalIsClampedToNewLimits(t *testing.T) {
	layers := config.Layers{Broker: overrideMap{"group.consumer.assignment.interval.ms": "14000"},
		AllBrokers: config.Nothing{},
		Static:     overrideMap{"group.consumer.max.assignment.interval.ms": "3000"}}
	if got := layers.GroupSettings().Consumer.AssignmentIntervalMs; got != 3000 {
		t.Error(got)
	}
	layers.Static = config.Nothing{}
	if got := layers.GroupSettings().Consumer.AssignmentIntervalMs; got != 14000 {
		t.Error(got)
	}
}
