package model

import "testing"

// A topic's override takes precedence, then the broker's values by source, then the default.
func TestTopicSettingPrecedence(t *testing.T) {
	const name = "retention.ms"
	k, topic := New("", Broker{}), &Topic{}
	check := func(what, want string) {
		t.Helper()
		if got := k.Value(topic, name); got != want {
			t.Errorf("%s: %s=%s, want %s", what, name, got, want)
		}
	}
	check("nothing is set", "604800000")
	k.Broker.Static = []Setting{{"log.retention.hours", "2"}}
	check("the node is started with hours", "7200000")
	k.Broker.Static = append(k.Broker.Static, Setting{"log.retention.minutes", "-1"})
	check("minutes count before hours", "-1")
	k.Broker.Defaults = []Setting{{"log.retention.ms", " +5 "}}
	check("cluster-wide default", "5")
	k.Broker.Dynamic = []Setting{{"log.retention.ms", "6"}}
	check("per-broker override", "6")
	topic.Settings = []Setting{{name, "7"}}
	check("the topic has its own", "7")
}
