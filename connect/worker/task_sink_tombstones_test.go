package worker

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/gateway"
	"odradek/client/gateway/franz"
	"odradek/connect"
	"odradek/dev/testkit/suite"
	"odradek/node/nodetest"
)

// tableFixture has a compacted topic "in", whose tombstones expire at once.
type tableFixture struct {
	*taskFixture
	client *kgo.Client
}

func newTableFixture(t *testing.T) tableFixture {
	f := newTaskFixture(t, nodetest.Setting("log.cleaner.backoff.ms", "20"),
		nodetest.Topic("in", 1, "cleanup.policy=compact", "delete.retention.ms=0", "segment.ms=1",
			"min.cleanable.dirty.ratio=0"))
	return tableFixture{f, f.newClient()}
}

// put returns the end of the log.
func (f tableFixture) put(key string, value []byte) int64 {
	record := &kgo.Record{Topic: "in", Key: []byte(key), Value: value}
	suite.NoError(f, f.client.ProduceSync(f.ctx, record).FirstErr())
	return record.Offset + 1
}

// expire deletes a key, and returns the end of the log once the tombstone has expired.
func (f tableFixture) expire(key string) (end int64) {
	g := suite.Must(franz.New(f.ctx, nil, kgo.SeedBrokers(f.cluster.Addrs()...)))
	defer g.Close()
	deleted := f.put(key, nil)
	f.await("the expiry of a tombstone", func() bool {
		end = f.put("other", []byte("0"))
		return suite.Must(g.ExpiredEnd(gateway.TopicPartition{Topic: "in"})) >= deleted
	})
	return end
}

func TestMissedTombstoneHaltsUntilItIsSkipped(t *testing.T) {
	suite.LongOnly(t)
	f := newTableFixture(t)
	plugin, _ := newChannelSink()
	f.put("old", []byte("1"))
	f.expire("old") // is no loss for a new sink
	f.runTo(f.put("key", []byte("2")), plugin)
	end := f.expire("key")
	f.staysHalted("delete.retention.ms", plugin)

	// A longer retention does not bring the tombstone back.
	raise := []kadm.AlterConfig{{Name: "delete.retention.ms", Value: new("86400000")}}
	altered := suite.Must(kadm.NewClient(f.client).AlterTopicConfigs(f.ctx, raise, "in"))
	suite.NoError(t, altered[0].Err)
	f.staysHalted("delete.retention.ms", plugin)
	f.skip()
	f.runTo(end, plugin)
}

func TestRestoredTargetHaltsAtAMissedTombstone(t *testing.T) {
	suite.LongOnly(t)
	f := newTableFixture(t)
	plugin, _ := newChannelSink()
	f.put("key", []byte("1"))
	written := f.consume("in", 1)[0].Timestamp
	end := f.expire("key")
	f.runTo(end, plugin)

	emptied, _ := hookSink{resume: func(o *connect.SinkOffset) { o.Offset = 0 }}.plugin()
	end = f.put("later", []byte("2"))
	f.runTo(end, emptied)

	restored, _ := hookSink{resume: func(o *connect.SinkOffset) {
		o.Offset = 1
		o.LastTime = written
	}}.plugin()
	f.staysHalted("delete.retention.ms", restored)
	f.awaitOffset(1) // a skip must not pass the records that the target lacks
	f.skip()
	f.runTo(end, restored)
}
