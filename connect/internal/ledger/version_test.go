package ledger

import (
	"testing"

	"odradek/core/protocol/ancestry"
)

func TestALostTailCountsOnce(t *testing.T) {
	topic := ancestry.Topic{ID: [16]byte{1}}
	before := versionOf(topic)
	topic.Losses = []ancestry.Loss{
		{Partition: 0, Start: 2, End: 4}, {Partition: 1, Start: 5, End: 1e10, Tail: true}}
	if !before.isRestored(topic) || before.kept(topic, 1) != 5 {
		t.Errorf("the lost tail is missed: kept %d", before.kept(topic, 1))
	}
	if before.kept(topic, 0) != ancestry.Unbounded {
		t.Error("a discarded object counts as a lost tail")
	}
	after := versionOf(topic)
	if !after.isCurrent(topic) || after.kept(topic, 1) != ancestry.Unbounded {
		t.Error("the lost tail counts again")
	}
}
