package janitor

import (
	"testing"
	"time"

	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/protocol/ancestry"
	"odradek/sim/simobjects"
)

func TestATopicThatIsRestoredAndDeletedDuringOnePassIsPurged(t *testing.T) {
	n := newSite(t).newCluster()
	id := n.filled("events")
	n.commit(n.deleteTopic(id)...)
	n.run(time.Minute)
	id = n.restore(id, 1)

	other := n.create("other", true)
	visiting := false
	n.decide = func(node string, q simobjects.Request) simobjects.Fate {
		visiting = visiting || q.Key == topicKey(other)
		return promptly(node, q)
	}
	n.runUntil(time.Minute, func() bool { return visiting })
	n.createWithID("events", id, true)
	n.commit(n.deleteTopic(id)...)
	n.run(2*grace + purgeTime)
	n.expect(id, "", 0, 0)
}

func TestLossesAreRemovedWithTheirTopic(t *testing.T) {
	n := newSite(t).newCluster()
	deleted := kafka.TopicPartition{Topic: n.filled("deleted")}
	kept := kafka.TopicPartition{Topic: n.filled("kept")}
	n.commit(set(record.BrokerResource, "", ancestry.LossSetting(deleted), "AQ"),
		set(record.BrokerResource, "", ancestry.LossSetting(kept), "AQ"))
	n.commit(n.deleteTopic(deleted.Topic)...)
	for _, id := range []kafka.TopicPartition{deleted, kept} {
		_, found := n.image.Config(image.ClusterResource()).Get(ancestry.LossSetting(id))
		if found != (id == kept) {
			t.Errorf("%v has losses: %v", id, found)
		}
	}
}
