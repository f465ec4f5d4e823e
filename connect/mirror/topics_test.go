package mirror_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"

	"odradek/internal/base/suite"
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

func TestDiscontinuityFailsTheTask(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	for want, change := range map[string]func(east, west *site){
		"source topic was deleted and recreated": func(east, _ *site) { east.recreate("t") },
		"target topic was recreated":             func(_, west *site) { west.recreate("east.t") },
		"offsets 2 to 3 were deleted": func(east, _ *site) {
			east.produce("t", 0, "c d e")
			east.deleteRecords("t", 4)
		},
	} {
		t.Run(want, func(t *testing.T) {
			t.Parallel()
			east, west := startSite(t, "east", nodetest.Topic("t", 1)), startSite(t, "west")
			east.produce("t", 0, "a b")
			first := west.run(west.topicsFrom(east))
			west.expect("east.t", 0, "a b")
			first.stop()
			change(east, west)
			west.awaitFailure(west.run(west.topicsFrom(east)), want)
		})
	}
}

func TestTopicRecreatedWhileMirrored(t *testing.T) {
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
