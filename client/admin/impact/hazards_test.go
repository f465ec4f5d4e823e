package impact

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"

	"odradek/client/admin"
)

func TestHazards(t *testing.T) {
	for change, want := range map[[3]string]bool{
		{"retention.ms", "1000", "999"}:                     true,
		{"retention.ms", "-1", "9223372036854775807"}:       true,
		{"retention.ms", "1000", "1000"}:                    false,
		{"retention.ms", "1000", "-1"}:                      false,
		{"retention.bytes", "-1", "0"}:                      true,
		{"cleanup.policy", "compact", "compact, delete"}:    true,
		{"cleanup.policy", "delete", "compact"}:             true,
		{"cleanup.policy", "compact,delete", "compact"}:     false,
		{"unclean.leader.election.enable", "false", "TRUE"}: true,
		{"unclean.leader.election.enable", "true", "false"}: false,
		{"remote.storage.enable", "true", "false"}:          true,
		{"remote.storage.enable", "false", "true"}:          false,
		{"local.retention.ms", "-2", "1"}:                   false,
		{"local.retention.bytes", "-2", "1"}:                false,
		{"max.message.bytes", "1000", "1"}:                  false,
		{"retention.ms", unknown, "1000"}:                   true,
		{"retention.ms", unknown, "-1"}:                     false,
		{"retention.ms", "-1", unknown}:                     true,
		{"cleanup.policy", "compact", unknown}:              true,
	} {
		if got := new(Impact).addHazard("topic t", change[0], change[1], change[2]); got != want {
			t.Errorf("%q: got %v", change, got)
		}
	}
}

func TestWrongUnit(t *testing.T) {
	for value, want := range map[string]bool{"7": true, "30": true, "365": true, "604800": true,
		"-1": false, "0": false, "1": false, "10": false, "100": false, "1000": false,
		"86400000": false, "2": false, "5": false, "999": false} {
		if got := wrongUnit("log.retention.ms", &value); (got != "") != want {
			t.Errorf("%s: got %q", value, got)
		}
	}
}

func TestUnreadRecords(t *testing.T) {
	lost := losses{"a": {0: {10, 20}, 1: {0, 5}}, "b": {0: {0, 99}}}
	for committed, want := range map[int64]int64{3: 15, 18: 7, 25: 5} {
		g := &admin.Group{Partitions: []admin.GroupPartition{{Topic: "a", Committed: committed}}}
		if got, _ := lost.unreadBy(g); got != want {
			t.Errorf("committed %d: got %d, want %d", committed, got, want)
		}
	}
}

func TestUnavailableTopicIsNotShownAsEmpty(t *testing.T) {
	topic := kadm.TopicDetail{Topic: "a", Partitions: kadm.PartitionDetails{0: {Leader: -1}}}
	if got := contents(topic, &admin.LogExtents{}); got != "contents unknown" {
		t.Error(got)
	}
}

func TestLargestLimitIsShownAsUnlimited(t *testing.T) {
	const largest = "9223372036854775807"
	if got := readable("max.compaction.lag.ms", largest); got != largest+" (unlimited)" {
		t.Error(got)
	}
}
