package franz

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/gateway"
	"odradek/dev/testkit/suite"
	"odradek/node/nodetest"
)

func TestPinnedTopicSurvivesStaleMetadataOnly(t *testing.T) {
	t.Parallel()
	cluster := nodetest.Start(t, nodetest.Topic("events", 1))
	g := open(t.Context(), t, cluster.Addrs(), kgo.ConsiderMissingTopicDeletedAfter(time.Hour))
	topics, err := g.DescribeTopics([]string{events.Topic})
	suite.NoError(t, err)
	r, err := g.NewReader(gateway.ReaderConfig{TopicID: func(string) [16]byte { return topics[0].ID }})
	suite.NoError(t, err)
	t.Cleanup(r.Close)
	suite.NoError(t, writeOne(newProducer(t, g, "")))

	for _, stale := range []kmsg.MetadataResponseTopic{
		{ErrorCode: kerr.UnknownTopicOrPartition.Code},
		{TopicID: [16]byte{1}, Partitions: []kmsg.MetadataResponseTopicPartition{{Leader: 1}}},
	} {
		r.Assign(events, 0)
		c := r.(*reader).cursors[events]
		if c.applyMetadata(&stale, g.DeletedAfter); c.fetchable() || !c.deniedBy(&stale) {
			t.Errorf("the cursor accepted %+v", stale)
		}
		r.(*reader).confirmDeleted([]kmsg.MetadataResponseBroker{{NodeID: 1}},
			[]string{events.Topic}, map[string][]*cursor{events.Topic: {c}})
		_, err = next(r)
		suite.NoError(t, err)
	}

	suite.NoError(t, g.DeleteTopics([][16]byte{topics[0].ID}))
	_, err = next(r)
	wantError(t, "read the deleted topic", err, gateway.ErrUnknownTopic)
}
