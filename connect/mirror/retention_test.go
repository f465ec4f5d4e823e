package mirror_test

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"

	"odradek/dev/testkit/suite"
	"odradek/node/nodetest"
)

const (
	day  = "86400000"
	week = "604800000"
)

func (s *site) alter(topic, name, value string) {
	s.Helper()
	s.must(s.admin.AlterTopicConfigs(s.ctx, []kadm.AlterConfig{{Name: name, Value: &value}}, topic))
}

func (s *site) alterDefault(name, value string) {
	s.Helper()
	s.must(s.admin.AlterBrokerConfigs(s.ctx, []kadm.AlterConfig{{Name: name, Value: &value}}))
}

func (s *site) expectSettings(topic string, pairs ...string) {
	s.Helper()
	for name, want := range settingsOf(pairs...) {
		if got := s.setting(topic, name); got != want {
			s.Errorf("%s: topic %s has %s=%s, want %s", s.alias, topic, name, got, want)
		}
	}
}

func (s *site) awaitSetting(topic, name, want string) {
	s.Helper()
	s.await(topic+" to have "+name+"="+want, func() bool { return s.setting(topic, name) == want })
}

func withACLs() []nodetest.Option {
	return []nodetest.Option{nodetest.Setting("allow.everyone.if.no.acl.found", "true"),
		nodetest.Setting("authorizer.class.name",
			"org.apache.kafka.metadata.authorizer.StandardAuthorizer")}
}

// deny denies one operation on a topic, and returns a function that grants it again.
func (s *site) deny(topic string, operation kadm.ACLOperation) (grant func()) {
	on := func() *kadm.ACLBuilder {
		return kadm.NewACLs().Topics(topic).ResourcePatternType(kadm.ACLPatternLiteral)
	}
	denial := on().Deny("User:*").DenyHosts("*").Operations(operation)
	s.must(s.admin.CreateACLs(s.ctx, on().Allow("User:*").Operations(kadm.OpAll)))
	s.must(s.admin.CreateACLs(s.ctx, denial))
	return func() { s.must(s.admin.DeleteACLs(s.ctx, denial)) }
}

func TestTargetKeepsWhatTheSourcesDefaultsKeep(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	east := startSite(t, "east", nodetest.Setting("log.retention.hours", "-1"),
		nodetest.Setting("log.cleaner.delete.retention.ms", week))
	west := startSite(t, "west", nodetest.Setting("log.retention.bytes", "9000000"),
		nodetest.Topic("east.existing", 1), nodetest.Topic("east.table", 1))
	east.nodes.CreateTopic("table", 1, "cleanup.policy=compact")
	for _, topic := range []string{"new", "existing"} {
		east.nodes.CreateTopic(topic, 1)
		east.produce(topic, 0, "a")
	}
	west.run(west.topicsFrom(east))
	for _, topic := range []string{"east.new", "east.existing"} {
		west.expect(topic, 0, "a")
		west.expectSettings(topic, "retention.ms=-1", "retention.bytes=-1")
	}
	west.awaitSetting("east.table", "delete.retention.ms", week)
	west.awaitSetting("east.table", "cleanup.policy", "compact")
}

func TestDefaultsShortenOnlyATopicThatFollowsThem(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	east := startSite(t, "east", nodetest.Topic("new", 1), nodetest.Topic("archive", 1),
		nodetest.Topic("chosen", 1))
	west := startSite(t, "west", nodetest.Setting("log.retention.hours", "-1"),
		nodetest.Topic("east.archive", 1), nodetest.Topic("east.chosen", 1, "retention.ms=-1"))
	east.produce("new", 0, "a")
	west.run(west.topicsFrom(east))
	west.expect("east.new", 0, "a")
	west.expectSettings("east.new", "retention.ms="+week)
	east.alterDefault("log.retention.ms", day)
	west.awaitSetting("east.new", "retention.ms", day)
	for _, topic := range []string{"archive", "chosen"} {
		east.alter(topic, "max.message.bytes", "5000")
		west.awaitSetting("east."+topic, "max.message.bytes", "5000")
		west.expectSettings("east."+topic, "retention.ms=-1")
	}
	east.alter("archive", "retention.ms", week)
	west.awaitSetting("east.archive", "retention.ms", week)
}

func TestChainKeepsALongerRetention(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	east, west := startSite(t, "east", nodetest.Topic("t", 1)), startSite(t, "west")
	north := startSite(t, "north", nodetest.Topic("west.east.t", 1, "retention.ms=-1"))
	east.alter("t", "max.message.bytes", "5000")
	west.run(west.topicsFrom(east))
	north.run(north.topicsFrom(west))
	north.awaitSetting("west.east.t", "max.message.bytes", "5000")
	north.expectSettings("west.east.t", "retention.ms=-1")
}

func TestTargetKeepsTheLargerDefaultSizeLimit(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	east := startSite(t, "east", nodetest.Setting("log.retention.bytes", "7000000"),
		nodetest.Topic("t", 1))
	east.produce("t", 0, "a")
	for _, c := range []struct{ limit, want, change string }{
		{"-1", "-1", "5000"}, {"6000000", "7000000", "6000"},
	} {
		west := startSite(t, "west", nodetest.Setting("log.retention.bytes", c.limit))
		running := west.run(west.topicsFrom(east))
		west.expect("east.t", 0, "a")
		east.alter("t", "max.message.bytes", c.change)
		west.awaitSetting("east.t", "max.message.bytes", c.change)
		west.expectSettings("east.t", "retention.bytes="+c.want)
		running.stop()
	}
}

func TestExplicitSettingsKeepTheTargetsRetention(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	east := startSite(t, "east", nodetest.Setting("log.retention.hours", "-1"),
		nodetest.Topic("new", 1), nodetest.Topic("existing", 1))
	east.produce("new", 0, "a")
	east.produce("existing", 0, "a")
	for _, setting := range []string{"use.defaults.from=target",
		"config.properties.exclude=retention.*", "sync.topic.configs.enabled=false"} {
		west := startSite(t, "west", nodetest.Topic("east.existing", 1))
		running := west.run(west.topicsFrom(east, setting))
		west.expect("east.new", 0, "a")
		west.expect("east.existing", 0, "a")
		running.stop()
		west.expectSettings("east.existing", "retention.ms="+week)
		if !strings.HasPrefix(setting, "sync.") {
			west.expectSettings("east.new", "retention.ms="+week)
		}
	}
}

func TestRetentionInBothDirections(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	east := startSite(t, "east", nodetest.Setting("log.retention.hours", "-1"),
		nodetest.Topic("t", 1))
	west := startSite(t, "west", nodetest.Topic("t", 1))
	east.produce("t", 0, "e")
	west.produce("t", 0, "w")
	both := []*connector{west.run(west.topicsFrom(east, identity))}
	west.expect("t", 0, "w e")
	both = append(both, east.run(east.topicsFrom(west, identity)))
	east.expect("t", 0, "e w")
	for _, s := range []*site{east, west} {
		s.expectSettings("t", "retention.ms=-1")
	}
	east.alter("t", "retention.ms", day)
	west.awaitSetting("t", "retention.ms", day)
	west.alter("t", "max.message.bytes", "5000")
	east.awaitSetting("t", "max.message.bytes", "5000")
	east.expectSettings("t", "retention.ms="+day)
	if both[0].hasLogged("differ") || both[1].hasLogged("differ") {
		t.Error("equal settings were reported as different")
	}
}

func TestTopicStopsIfItsCopiesCannotBeKept(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	east := startSite(t, "east", withACLs()...)
	west := startSite(t, "west", withACLs()...)
	for _, topic := range []string{"short", "equal", "hidden", "compacted"} {
		east.nodes.CreateTopic(topic, 1)
		east.produce(topic, 0, "a")
		west.nodes.CreateTopic("east."+topic, 1)
	}
	east.alter("short", "retention.ms", "-1")
	west.alter("east.compacted", "cleanup.policy", "compact")
	grantAlter := west.deny("east.short", kadm.OpAlterConfigs)
	west.deny("east.equal", kadm.OpAlterConfigs)
	grantDescribe := east.deny("hidden", kadm.OpDescribeConfigs)
	running := west.run(west.topicsFrom(east))
	west.expect("east.equal", 0, "a")
	west.awaitLog(running, "topics alter east.short --config retention.ms=-1")
	west.awaitLog(running, "topics alter east.compacted --config cleanup.policy=delete")
	west.awaitLog(running, "hidden.*grant DescribeConfigs")
	west.expect("east.short", 0, "")
	west.expect("east.hidden", 0, "")

	grantAlter()
	grantDescribe()
	west.alter("east.compacted", "cleanup.policy", "delete")
	for _, topic := range []string{"east.short", "east.hidden", "east.compacted"} {
		west.expect(topic, 0, "a")
	}
}

func TestSyncKeepsTheCompactionOfAStoppedTopic(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	east := startSite(t, "east", nodetest.Topic("t", 1, "cleanup.policy=delete"),
		nodetest.Topic("follower", 1, "cleanup.policy=compact"))
	west := startSite(t, "west", nodetest.Topic("east.t", 1, "cleanup.policy=compact"))
	running := west.run(west.topicsFrom(east))
	west.awaitLog(running, "topics alter east.t --config cleanup.policy=delete")
	for _, bytes := range []string{"5000", "6000"} { // the second is not the first synchronization
		east.alter("t", "max.message.bytes", bytes)
		west.awaitSetting("east.t", "max.message.bytes", bytes)
		west.expectSettings("east.t", "cleanup.policy=compact")
	}
	east.alter("follower", "cleanup.policy", "delete")
	west.awaitSetting("east.follower", "cleanup.policy", "delete")
}
