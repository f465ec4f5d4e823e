package mirror_test

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/dev/testkit/suite"
	"odradek/node/nodetest"
)

func (s *site) setting(topic, name string) string {
	described, err := s.admin.DescribeTopicConfigs(s.ctx, topic)
	s.must(err)
	all := described[0].Configs
	return all[slices.IndexFunc(all, func(c kadm.Config) bool { return c.Key == name })].MaybeValue()
}

func (s *site) deleteRecords(topic string, before int64) {
	var offsets kadm.Offsets
	offsets.AddOffset(topic, 0, before, -1)
	s.must(s.admin.DeleteRecords(s.ctx, offsets))
}

func (s *site) recreate(topic string) {
	s.must(s.admin.DeleteTopic(s.ctx, topic))
	s.must(s.admin.CreateTopic(s.ctx, 1, 1, nil, topic))
	s.produce(topic, 0, "v w x y z")
}

func TestTopicsPartitionsAndSettingsFollowTheSource(t *testing.T) {
	t.Parallel()
	east := startSite(t, "east", nodetest.Topic("deleted", 1), nodetest.Topic("t", 1,
		"retention.bytes=5000000", "message.timestamp.type=LogAppendTime"))
	west := startSite(t, "west", nodetest.Setting("log.message.timestamp.type", "LogAppendTime"))
	east.produce("t", 0, "expired a")
	east.deleteRecords("t", 1)
	west.run(west.topicsFrom(east, "target.cluster.bootstrap.servers="+west.broker))
	if !sameRecord(west.expect("east.t", 0, "a")[0], east.read("t", 0)[0]) {
		t.Error("the copy has another timestamp")
	}
	if got := west.setting("east.t", "retention.bytes"); got != "5000000" {
		t.Errorf("retention.bytes is %s", got)
	}

	east.must(east.admin.DeleteTopic(east.ctx, "deleted"))
	east.must(east.admin.CreateTopic(east.ctx, 1, 1, nil, "new"))
	east.must(east.admin.UpdatePartitions(east.ctx, 3, "t"))
	east.must(east.admin.AlterTopicConfigs(east.ctx, []kadm.AlterConfig{
		{Op: kadm.DeleteConfig, Name: "retention.bytes"}, {Name: "retention.ms", Value: new("-1")}}, "t"))
	east.produce("new", 0, "b")
	east.produce("t", 2, "c")
	west.expect("east.new", 0, "b")
	west.expect("east.t", 2, "c")
	west.await("the settings", func() bool {
		return west.setting("east.t", "retention.bytes")+west.setting("east.t", "retention.ms") == "-1-1"
	})
}

func TestActiveActiveWithPrefixes(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	east := startSite(t, "east", nodetest.Topic("t", 1))
	west := startSite(t, "west", nodetest.Topic("t", 1), nodetest.Topic("north.east.t", 1))
	east.produce("t", 0, "e")
	west.produce("t", 0, "w")
	west.run(west.topicsFrom(east))
	west.run(west.groupsFrom(east))
	west.expect("east.t", 0, "e")
	east.run(east.topicsFrom(west))
	east.expect("west.t", 0, "w")
	topics, err := east.admin.ListTopics(east.ctx)
	east.must(err)
	for name := range topics {
		if strings.HasPrefix(name, "west.") && name != "west.t" {
			t.Errorf("%s was mirrored", name)
		}
	}
}

func TestActiveActiveWithIdentityNaming(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	east := startSite(t, "east", nodetest.Topic("t", 1))
	west := startSite(t, "west", nodetest.Topic("t", 1))
	east.produce("t", 0, "e1")
	west.produce("t", 0, "w1")
	toWest := west.run(west.topicsFrom(east, identity, "offset.lag.max=0"))
	toEast := east.run(east.topicsFrom(west, identity, "offset.lag.max=0"))
	east.expect("t", 0, "e1 w1")
	west.expect("t", 0, "w1 e1")
	east.produce("t", 0, "e2") // if w1 were mirrored back, it would arrive before e2
	west.expect("t", 0, "w1 e1 e2")
	west.produce("t", 0, "w2")
	source, target := east.expect("t", 0, "e1 w1 e2 w2"), west.expect("t", 0, "w1 e1 e2 w2")
	toWest.stop()
	toEast.stop()

	for _, r := range source {
		east.commit("before-"+string(r.Value), "t", 0, r.Offset)
	}
	west.run(west.groupsFrom(east, identity))
	for _, next := range []string{"w1", "e2", "w2"} {
		resumed := target[countBefore(target, west.awaitCommit("before-"+next, "t", 0))]
		if string(resumed.Value) != next {
			t.Errorf("the group before %s resumes at %s", next, resumed.Value)
		}
	}
}

func TestTopicRecreatedWhileMirrored(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	east, west := startSite(t, "east", nodetest.Topic("t", 1)), startSite(t, "west")
	east.produce("t", 0, "a b")
	running := west.run(west.topicsFrom(east))
	west.expect("east.t", 0, "a b")
	east.recreate("t")
	west.awaitFailure(running, "source topic was deleted and recreated")
	west.expect("east.t", 0, "a b")
}

func TestTopicsWithDifferentSizeLimits(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	east := startSite(t, "east", nodetest.Topic("small", 1, "max.message.bytes=2000"),
		nodetest.Topic("large", 1, "max.message.bytes=3000000"))
	west := startSite(t, "west")
	small, large := strings.Repeat(strings.Repeat("s", 900)+" ", 9), strings.Repeat("l", 2<<20)
	east.produce("small", 0, small)
	east.produce("large", 0, large)
	west.run(west.topicsFrom(east, "producer.override.max.request.size=3000000"))
	west.expect("east.small", 0, small)
	west.expect("east.large", 0, large)
}

func TestSelectionOfTopics(t *testing.T) {
	t.Parallel()
	const workers = "odradek-connect-configs"
	east := startSite(t, "east", nodetest.Topic(workers, 2, "retention.ms=1"),
		nodetest.Topic("connection-status", 1), nodetest.Topic("mm2-x.internal", 1))
	west := startSite(t, "west", nodetest.Topic(workers, 1))
	east.produce("connection-status", 0, "a")
	east.run(east.linkTo(west, "MirrorHeartbeatConnector"))
	running := west.run(west.topicsFrom(east, identity, "topics.exclude=scratch",
		"topics=connection-status,mm2.*,scratch,typo,"+workers))
	west.expect("connection-status", 0, "a")
	for _, message := range []string{workers + ".*internal", "scratch.*exclude", "typo.*not exist"} {
		west.awaitLog(running, "not copied.*"+message)
	}
	beat := west.awaitRecords("east.heartbeats", 0, 1)[0]
	want := fmt.Sprintf("0004%x0004%x 0000%016x", "west", "east", beat.Timestamp.UnixMilli())
	if got := fmt.Sprintf("%x %x", beat.Key, beat.Value); got != want {
		t.Errorf("heartbeat %s, want %s", got, want)
	}
	topics, err := west.admin.ListTopics(west.ctx)
	if err != nil || topics.Has("mm2-x.internal") || len(topics[workers].Partitions) != 1 ||
		west.setting(workers, "retention.ms") == "1" {
		t.Errorf("an internal topic was created or changed: %v %v", topics.Names(), err)
	}
}

func TestTopicsOfOtherWorkersAreCopiedOnlyByName(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	east, west := startSite(t, "east", nodetest.Topic("java_status", 2)), startSite(t, "west")
	for _, word := range []string{"configs", "offsets", "status"} {
		east.nodes.CreateTopic("etl-"+word, 1, "cleanup.policy=compact")
		west.nodes.CreateTopic("java_"+word, 1, "cleanup.policy=compact")
		east.nodes.CreateTopic("sensor-"+word, 1)
	}
	east.produce("sensor-configs", 0, "a")
	running := west.run(west.topicsFrom(east, identity, "topics=.*,etl-offsets"))
	west.expect("sensor-configs", 0, "a")
	west.awaitLog(running, "etl-configs.*Connect workers")
	topics, err := west.admin.ListTopics(west.ctx)
	if topics.Has("etl-configs") || !topics.Has("etl-offsets") ||
		len(topics["java_status"].Partitions) != 1 {
		t.Errorf("topics: %v %v", topics, err)
	}
}

func TestEveryTimestampIsKept(t *testing.T) {
	t.Parallel()
	east := startSite(t, "east", nodetest.Topic("t", 1, "retention.ms=-1"),
		nodetest.Setting("log.message.timestamp.after.max.ms", fmt.Sprint(int64(math.MaxInt64))))
	west := startSite(t, "west", nodetest.Topic("east.t", 1),
		nodetest.Setting("log.message.timestamp.type", "LogAppendTime"),
		nodetest.Setting("log.message.timestamp.before.max.ms", "600000"))
	want := []int64{-1, math.MaxInt64, 0, math.MinInt64, 1767225600e6, time.Time{}.UnixMilli(), 5}
	var records []*kgo.Record
	for _, millis := range want {
		records = append(records, &kgo.Record{Topic: "t", Timestamp: time.UnixMilli(millis).Add(1)})
	}
	east.must(east.client.ProduceSync(east.ctx, records...).FirstErr())
	west.run(west.topicsFrom(east, "producer.override.compression.type=zstd"))
	for i, r := range west.awaitRecords("east.t", 0, len(want)) {
		if r.Timestamp.UnixMilli() != want[i] {
			t.Errorf("timestamp %d became %d", want[i], r.Timestamp.UnixMilli())
		}
	}
}

func TestStartWithoutOffsets(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	const offsets = "mm2-offsets.east.internal"
	east := startSite(t, "east", nodetest.Topic("java", 1), nodetest.Topic("t", 1),
		nodetest.Setting("log.retention.bytes", "7000000"))
	west := startSite(t, "west", nodetest.Topic("east.java", 1), nodetest.Topic(offsets, 2))
	east.produce("java", 0, "a b c")
	east.produce("t", 0, "backlog")
	west.produce("east.java", 0, "a b")
	for alias, value := range map[string]string{"east": `{"offset":1}`, "north": `{"offset":0}`} {
		key := `["MirrorSourceConnector",{"cluster":"` + alias + `","partition":0,"topic":"java"}]`
		west.must(west.client.ProduceSync(west.ctx,
			&kgo.Record{Topic: offsets, Partition: 1, Key: []byte(key), Value: []byte(value)}).FirstErr())
	}
	member := west.newClient(kgo.ConsumerGroup("east-mm2"), kgo.GroupProtocol("connect"),
		kgo.ConsumeTopics(offsets))
	west.must(member.PollFetches(west.ctx).Err())
	running := west.run(west.topicsFrom(east, "mirrormaker.group.id=east-mm2",
		"consumer.auto.offset.reset=latest", "use.defaults.from=source"))
	west.awaitLog(running, "a Java MirrorMaker is running")
	member.LeaveGroup()
	west.expect("east.java", 0, "a b c")
	east.must(east.admin.UpdatePartitions(east.ctx, 2, "t"))
	east.produce("t", 1, "added")
	west.expect("east.t", 1, "added")
	east.produce("t", 0, "new")
	west.expect("east.t", 0, "new")
	west.await("the source's default",
		func() bool { return west.setting("east.t", "retention.bytes") == "7000000" })
}
