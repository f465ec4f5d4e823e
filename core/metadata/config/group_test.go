package config_test

import (
	"strings"
	"testing"

	"odradek/core/metadata/config"
)

// A group's overrides take precedence over the node's values, but are clamped to the node's bounds.
func TestGroupSettingPrecedence(t *testing.T) {
	layers := config.Layers{Broker: config.Nothing{}, AllBrokers: config.Nothing{},
		Static: config.Nothing{}}
	var group config.Overrides = config.Nothing{}
	check := func(what string, session, heartbeat, assignment int64) {
		t.Helper()
		want := config.GroupConfig{SessionTimeoutMs: session, HeartbeatIntervalMs: heartbeat,
			AssignmentIntervalMs: assignment}
		if got := layers.GroupConfig(group); got != want {
			t.Errorf("%s: %+v, want %+v", what, got, want)
		}
	}
	check("nothing is set", 45000, 5000, 1000)
	layers.Static = overrideMap{"group.consumer.session.timeout.ms": "50000",
		"group.consumer.heartbeat.interval.ms": "6000"}
	check("static settings", 50000, 6000, 1000)
	layers.AllBrokers = overrideMap{"group.consumer.assignment.interval.ms": "2000"}
	check("cluster-wide default", 50000, 6000, 2000)
	layers.Broker = overrideMap{"group.consumer.assignment.interval.ms": "3000"}
	check("per-broker override", 50000, 6000, 3000)
	group = overrideMap{"consumer.session.timeout.ms": " +55000 ",
		"consumer.assignment.interval.ms": "0"}
	check("group override", 55000, 6000, 0)
	layers.Static = overrideMap{"group.consumer.max.session.timeout.ms": "50000",
		"group.consumer.min.assignment.interval.ms": "500"}
	check("changed node limits", 50000, 5000, 500)
	group = overrideMap{"consumer.session.timeout.ms": "nonsense of another version"}
	check("invalid override", 45000, 5000, 3000)
}

func TestUnknownGroupSettingMessage(t *testing.T) {
	for name, want := range map[string]string{
		"shared":       "Unknown group config name: shared",
		"retention.ms": "Unknown group config name: retention.ms",
	} {
		if got := config.WhyNoGroupSetting(name); !strings.Contains(got, want) {
			t.Errorf("%s: %s", name, got)
		}
	}
}
