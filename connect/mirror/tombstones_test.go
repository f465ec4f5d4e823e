package mirror_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/connect"
	"odradek/connect/worker"
	"odradek/dev/testkit/suite"
	"odradek/node/nodetest"
)

// compactsAtOnce returns the settings of a topic whose tombstones have a retention.
func compactsAtOnce(millis string) []string {
	return []string{"cleanup.policy=compact", "segment.ms=1", "min.cleanable.dirty.ratio=0",
		"delete.retention.ms=" + millis}
}

// put writes a record that is a month old, which says nothing about the mirror's lag.
func (s *site) put(topic, key string, value []byte) (offset int64) {
	s.Helper()
	r := &kgo.Record{Topic: topic, Key: []byte(key), Value: value,
		Timestamp: time.Now().AddDate(0, -1, 0)}
	s.must(s.client.ProduceSync(s.ctx, r).FirstErr())
	return r.Offset
}

func (s *site) hasKey(topic, key string) bool {
	return slices.ContainsFunc(s.read(topic, 0),
		func(r *kgo.Record) bool { return string(r.Key) == key })
}

func (s *site) awaitKey(topic, key string) {
	s.Helper()
	s.await("key "+key+" in "+topic, func() bool { return s.hasKey(topic, key) })
}

func (s *site) awaitRemoval(topic string, offset int64) {
	s.Helper()
	s.await("the compaction of "+topic, func() bool {
		s.put(topic, "hot", []byte("hot"))
		return !slices.ContainsFunc(s.read(topic, 0),
			func(r *kgo.Record) bool { return r.Offset == offset })
	})
}

// alterOffset does what `connect offsets alter` does for partition 0.
func (s *site) alterOffset(settings []string, topic string, offset int64) {
	s.Helper()
	run := worker.RunOffsets{Config: workerConfig(s.broker, s.Output()),
		Settings: settingsOf(settings...)}
	s.must(run.Alter(s.ctx, []connect.SourceOffset{{Offset: map[string]any{"offset": offset},
		Partition: map[string]any{"cluster": "east", "topic": topic, "partition": int64(0)}}}))
}

func TestMissedTombstonesStopThePartition(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	east, west := startSite(t, "east"), startSite(t, "west")
	east.nodes.CreateTopic("aborted", 1, "cleanup.policy=compact", "delete.retention.ms=1")
	retentions := map[string]string{"expired": "1", "accepted": "1", "raised": "1", "updated": "1",
		"kept": day}
	for topic, millis := range retentions {
		east.nodes.CreateTopic(topic, 1, compactsAtOnce(millis)...)
	}
	topics := []string{"expired", "accepted", "raised", "updated", "kept", "aborted"}
	settings := west.topicsFrom(east)
	for _, topic := range topics {
		east.put(topic, "a", []byte("a"))
	}
	running := west.run(settings)
	for _, topic := range topics {
		west.awaitKey("east."+topic, "a")
	}
	running.stop()

	aborter := east.newClient(kgo.TransactionalID("aborter"))
	east.must(aborter.BeginTransaction())
	tombstone := &kgo.Record{Topic: "aborted", Key: []byte("a")}
	east.must(aborter.ProduceSync(east.ctx, tombstone).FirstErr())
	east.must(aborter.EndTransaction(east.ctx, kgo.TryAbort))
	east.awaitRemoval("expired", east.put("expired", "a", nil))
	east.awaitRemoval("accepted", east.put("accepted", "a", nil))
	east.awaitRemoval("raised", east.put("raised", "a", nil))
	east.alter("raised", "delete.retention.ms", day) // before the mirror has noticed the loss
	east.awaitRemoval("updated", east.put("updated", "hot", []byte("hot")))
	overwritten := east.put("kept", "a", []byte("b"))
	east.put("kept", "a", nil)
	east.awaitRemoval("kept", overwritten)
	for _, topic := range topics {
		east.put(topic, "last", []byte("last"))
	}
	for range 2 {
		running = west.run(settings)
		west.awaitLog(running, "expired-0 at offset 1: .*tombstones.*delete topic east.expired")
		west.awaitLog(running, `accepted-0 at offset 1: .*tombstones.*offset\W*:0}`)
		west.awaitLog(running, "raised-0 at offset 1: .*tombstones")
		for _, topic := range topics[3:] {
			west.awaitKey("east."+topic, "last")
		}
		running.stop()
		east.alter("expired", "delete.retention.ms", day) // too late
	}
	if west.hasKey("east.expired", "last") {
		t.Error("the partition was copied past the gap")
	}

	west.alterOffset(settings, "accepted", 0)
	west.alterOffset(settings, "expired", -1)
	west.must(west.admin.DeleteTopic(west.ctx, "east.expired"))
	running = west.run(settings)
	west.awaitKey("east.accepted", "last")
	west.awaitKey("east.expired", "last")
	if west.hasKey("east.expired", "a") {
		t.Error("the new copy has the deleted key")
	}
	if running.hasLogged("data was lost") {
		t.Error("the remedy was reported as a loss")
	}
}

func TestFirstCopyPassesExpiredTombstones(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	east := startSite(t, "east", nodetest.Topic("t", 1, compactsAtOnce("0")...))
	west := startSite(t, "west")
	const keys = 10_000 // many polls
	var records []*kgo.Record
	for i := range keys {
		records = append(records, &kgo.Record{Topic: "t", Key: fmt.Append(nil, i), Value: []byte("v"),
			Timestamp: time.Now().AddDate(0, -1, 0)})
	}
	east.must(east.client.ProduceSync(east.ctx, records...).FirstErr())
	east.awaitRemoval("t", east.put("t", "0", nil))
	east.put("t", "last", []byte("last"))
	west.run(west.topicsFrom(east))
	west.awaitKey("east.t", "last")
}

func TestIdlePartitionStaysCaughtUp(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	east := startSite(t, "east", nodetest.Topic("t", 1, compactsAtOnce("1")...))
	west := startSite(t, "west")
	east.put("t", "a", []byte("a"))
	settings := west.topicsFrom(east)
	west.run(settings)
	west.awaitKey("east.t", "a")
	copied := time.Now().UnixMilli()
	run := worker.RunOffsets{Config: workerConfig(west.broker, t.Output()),
		Settings: settingsOf(settings...)}
	west.await("a later time in the offset", func() bool {
		offsets, _ := run.Read(west.ctx)
		return len(offsets) == 1 && offsets[0].Offset["caught_up"].(int64) > copied
	})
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

func TestUndescribedTopicHasTheDefaultTombstoneRetention(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	east := startSite(t, "east", append(withACLs(), nodetest.Topic("plain", 1),
		nodetest.Topic("table", 1, compactsAtOnce("1")...))...)
	west := startSite(t, "west", nodetest.Topic("east.plain", 1), nodetest.Topic("east.table", 1))
	settings := west.topicsFrom(east, "sync.topic.configs.enabled=false")
	running := west.run(settings)
	for _, topic := range []string{"plain", "table"} {
		east.deny(topic, kadm.OpDescribeConfigs)
		east.put(topic, "a", []byte("a"))
		west.awaitKey("east."+topic, "a")
	}
	running.stop()
	run := worker.RunOffsets{Config: workerConfig(west.broker, t.Output()),
		Settings: settingsOf(settings...)}
	offsets := suite.Must(run.Read(west.ctx))
	for _, o := range offsets {
		o.Offset["caught_up"] = time.Now().AddDate(0, 0, -2).UnixMilli()
	}
	west.must(run.Alter(west.ctx, offsets))

	aborter := east.newClient(kgo.TransactionalID("aborter"))
	east.must(aborter.BeginTransaction())
	east.must(aborter.ProduceSync(east.ctx, &kgo.Record{Topic: "plain"}).FirstErr())
	east.must(aborter.EndTransaction(east.ctx, kgo.TryAbort))
	east.awaitRemoval("table", east.put("table", "a", nil))
	east.put("plain", "last", []byte("last"))
	east.put("table", "last", []byte("last"))
	running = west.run(settings)
	west.awaitKey("east.plain", "last")
	west.await("the stop or the copy", func() bool {
		return running.hasLogged("table-0 at offset 1: .*tombstones") || west.hasKey("east.table", "last")
	})
	if west.hasKey("east.table", "last") {
		t.Error("the partition was copied past the gap")
	}
}
