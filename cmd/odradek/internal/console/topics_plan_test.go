package console

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kadm"

	"odradek/client/admin"
)

func TestParseSettings(t *testing.T) {
	got, err := parseTopicSettings("# note\r\nretention.ms = 1h\r\n\r\na=b=c\nempty=")
	want := map[string]*string{"retention.ms": new("3600000"), "a": new("b=c"), "empty": new("")}
	if diff := cmp.Diff(want, got); err != nil || diff != "" {
		t.Error(err, diff)
	}
	for _, text := range []string{"a", "=1", "a=1\na=2"} {
		if _, err := parseTopicSettings(text); err == nil {
			t.Errorf("accepted %q", text)
		}
	}
}

func TestMalformedPlans(t *testing.T) {
	for _, text := range []string{"", "0:0:-1", "0:-2:-1", "0:1:1", "0:0:5x", "0:0:5,", "-1:0:5"} {
		if _, err := parseDeletionPlan(text); err == nil {
			t.Errorf("accepted %q", text)
		}
	}
}

func TestSummary(t *testing.T) {
	s := summarizeTopic(kadm.TopicDetail{Partitions: kadm.PartitionDetails{
		0: {Leader: 2, Replicas: []int32{1, 2}, ISR: []int32{2, 1}},
		1: {Leader: 2, Replicas: []int32{3, 2, 1}, ISR: []int32{2, 1}},
		2: {Leader: -1, Replicas: []int32{3}, ISR: []int32{3}},
		3: {Partition: 3, Leader: 1, Replicas: []int32{4, 2, 3, 1}, ISR: []int32{1, 2, 3}},
	}}, admin.Additions{{Partition: 3}: {4}})
	s.Records.add(-1)
	s.Records.add(5)
	want := &topicSummary{TopicDetail: s.TopicDetail, ReplicasMin: 1, ReplicasMax: 3, Offline: 1,
		UnderReplicated: 1, Electable: 1, Records: total{5, true}, Bytes: total{Sum: -1},
		Remote: total{Sum: -1}}
	if diff := cmp.Diff(want, s); diff != "" {
		t.Error(diff)
	}
}
