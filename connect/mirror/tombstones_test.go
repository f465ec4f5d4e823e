package mirror_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/internal/testing/suite"
	"odradek/node/nodetest"
)

func TestExpiredTombstonesAreReported(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	east, west := startSite(t, "east"), startSite(t, "west")
	put := func(client *kgo.Client, topic, key string, value []byte) {
		east.must(client.ProduceSync(east.ctx,
			&kgo.Record{Topic: topic, Key: []byte(key), Value: value}).FirstErr())
	}
	retentions := map[string]string{"expired": "1", "new": "1", "aborted": "1", "kept": "86400000"}
	for topic, millis := range retentions {
		segment := "segment.ms=1"
		if topic == "aborted" {
			segment = "segment.ms=86400000"
		}
		east.nodes.CreateTopic(topic, 1, "cleanup.policy=compact", segment,
			"min.cleanable.dirty.ratio=0", "delete.retention.ms="+millis)
		west.nodes.CreateTopic("east."+topic, 1)
		put(east.client, topic, "a", []byte("a"))
	}
	const unsynced = "sync.topic.configs.enabled=false"
	running := west.run(west.topicsFrom(east, unsynced, "topics.exclude=new"))
	for _, topic := range []string{"expired", "aborted", "kept"} {
		west.expect("east."+topic, 0, "a")
	}
	running.stop()

	aborter := east.newClient(kgo.TransactionalID("aborter"))
	east.must(aborter.BeginTransaction())
	put(aborter, "aborted", "a", nil)
	east.must(aborter.EndTransaction(east.ctx, kgo.TryAbort))
	for topic, removed := range map[string]int64{"expired": 2, "new": 2, "kept": 1} {
		put(east.client, topic, "a", []byte("b"))
		put(east.client, topic, "a", nil)
		east.await("the compaction of "+topic, func() bool {
			put(east.client, topic, "hot", []byte("hot"))
			return east.read(topic, 0)[0].Offset > removed
		})
	}
	running = west.run(west.topicsFrom(east, unsynced))
	for topic := range retentions {
		put(east.client, topic, "last", []byte("last"))
		west.awaitRecords("east."+topic, 0, 2)
		if got := running.hasLogged("data was lost.*east." + topic); got != (topic == "expired") {
			t.Errorf("topic %s: reported a loss: %v", topic, got)
		}
	}
}

func TestTombstonesCanExpireDuringTheFirstCopy(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	east := startSite(t, "east", nodetest.Topic("t", 1, "cleanup.policy=compact", "segment.ms=1",
		"min.cleanable.dirty.ratio=0", "delete.retention.ms=0"))
	west := startSite(t, "west", nodetest.Topic("east.t", 1))
	const keys = 10_000 // many polls
	var records []*kgo.Record
	for i := range keys {
		records = append(records, &kgo.Record{Topic: "t", Key: fmt.Append(nil, i), Value: []byte("v")})
	}
	east.must(east.client.ProduceSync(east.ctx, records...).FirstErr())
	east.await("a gap", func() bool {
		east.must(east.client.ProduceSync(east.ctx,
			&kgo.Record{Topic: "t", Key: []byte("hot"), Value: []byte("v")}).FirstErr())
		return east.awaitRecords("t", 0, keys+1)[keys].Offset > keys
	})
	running := west.run(west.topicsFrom(east, "sync.topic.configs.enabled=false"))
	west.awaitLog(running, "tombstones from offset 10000 on may have expired")
}

func TestKeyDeletedInTheTargetIsNoRestore(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	topic := nodetest.Topic("t", 1, "cleanup.policy=compact", "segment.ms=1",
		"min.cleanable.dirty.ratio=0", "delete.retention.ms=1")
	east, west := startSite(t, "east", topic), startSite(t, "west", topic)
	put := func(s *site, key string, value []byte) {
		r := &kgo.Record{Topic: "t", Key: []byte(key), Value: value}
		s.must(s.client.ProduceSync(s.ctx, r).FirstErr())
	}
	put(east, "a", []byte("a"))
	put(east, "hot", []byte("hot"))
	running := west.run(west.topicsFrom(east, identity))
	west.expect("t", 0, "a hot")
	running.stop()

	put(west, "a", nil)
	has := func(key string) bool {
		return slices.ContainsFunc(west.read("t", 0),
			func(r *kgo.Record) bool { return string(r.Key) == key })
	}
	west.await("the compaction of both logs", func() bool {
		put(east, "hot", []byte("hot"))
		put(west, "hot", []byte("hot"))
		return east.awaitRecords("t", 0, 2)[1].Offset > 1 && !has("a")
	})
	put(east, "last", []byte("last"))
	west.awaitLog(west.run(west.topicsFrom(east, identity)), "may have deleted its key")
	west.await("the next copy", func() bool { return has("last") })
}
