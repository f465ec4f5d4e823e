package mirror_test

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/dev/testkit/suite"
	"odradek/node/nodetest"
)

// backUp copies the node's directory, and returns a function that restores it.
func (s *site) backUp() (restore func()) {
	backup, dir := s.TempDir(), s.nodes.Dir(1)
	replace := func(to, from string) {
		s.nodes.Stop(1)
		s.must(os.RemoveAll(to))
		s.must(os.CopyFS(to, os.DirFS(from)))
		s.nodes.Restart(1)
	}
	replace(backup, dir)
	return func() { replace(dir, backup) }
}

func TestBadTopicsDoNotStopTheOthers(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	east, west := startSite(t, "east"), startSite(t, "west")
	topics := strings.Fields("good gap source target deleted large stamped")
	for _, topic := range topics {
		east.nodes.CreateTopic(topic, 2, "max.message.bytes=3000000")
		east.produce(topic, 0, "a b")
	}
	first := west.run(west.topicsFrom(east))
	for _, topic := range topics {
		west.expect("east."+topic, 0, "a b")
	}
	first.stop()
	east.produce("gap", 0, "c d e")
	east.deleteRecords("gap", 4)
	east.recreate("source")
	west.recreate("east.target")
	west.must(west.admin.DeleteTopic(west.ctx, "east.deleted"))
	east.produce("large", 0, strings.Repeat("l", 2<<20))
	east.nodes.CreateTopic(strings.Repeat("n", 249), 1)
	west.must(west.admin.AlterTopicConfigs(west.ctx, []kadm.AlterConfig{
		{Name: "message.timestamp.type", Value: new("LogAppendTime")}}, "east.stamped"))

	running := west.run(west.topicsFrom(east))
	for _, message := range []string{"offsets 2 to 3 were deleted", "source topic was deleted and",
		"target topic was recreated", "east.deleted was deleted", "large-0 offset 2",
		"create topic east.nnn", "replaces the timestamps.*east.stamped"} {
		west.awaitLog(running, message)
	}
	east.produce("stamped", 0, "c")
	west.expect("east.stamped", 0, "a b c")
	east.produce("good", 0, "c")
	east.produce("gap", 1, "other")
	west.expect("east.good", 0, "a b c")
	west.expect("east.gap", 1, "other")
	west.expect("east.gap", 0, "a b")
	west.expect("east.source", 0, "a b")
	if west.setting("east.source", "max.message.bytes") != "3000000" {
		t.Error("the settings of a recreated topic were applied to its predecessor's mirror")
	}
}

func TestUnauthorizedTopicAndGroupRecover(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	east, west := startSite(t, "east", nodetest.Topic("t", 1), nodetest.Topic("denied", 1),
		nodetest.Setting("authorizer.class.name",
			"org.apache.kafka.metadata.authorizer.StandardAuthorizer"),
		nodetest.Setting("allow.everyone.if.no.acl.found", "true")), startSite(t, "west")
	for _, name := range []string{"t", "denied"} {
		east.produce(name, 0, "a")
		east.commit(name, "t", 0, 1)
	}
	acls := kadm.NewACLs().Topics("denied").Groups("denied").Deny("User:*").DenyHosts("*").
		Operations(kadm.OpAll).ResourcePatternType(kadm.ACLPatternLiteral)
	east.must(east.admin.CreateACLs(east.ctx, acls))
	topics := west.run(west.topicsFrom(east, "topics=t,denied"))
	groups := west.run(west.groupsFrom(east))
	west.awaitFailure(topics, "not authorized")
	west.awaitFailure(groups, "GROUP_AUTHORIZATION_FAILED")
	west.awaitCommit("t", "east.t", 0)
	east.must(east.admin.DeleteACLs(east.ctx, acls))
	west.expect("east.denied", 0, "a")
	west.awaitCommit("denied", "east.t", 0)
}

func TestRestoredSourceStaysStopped(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	for _, state := range []string{"running", "stopped"} {
		t.Run(state, func(t *testing.T) {
			t.Parallel()
			east := startSite(t, "east", nodetest.Topic("t", 2))
			west := startSite(t, "west")
			east.produce("t", 0, "a")
			restore := east.backUp()
			east.produce("t", 0, "b c")
			running := west.run(west.topicsFrom(east))
			west.expect("east.t", 0, "a b c")
			if state == "stopped" {
				running.stop()
			}
			restore()
			east.produce("t", 0, "x y z")
			if state == "stopped" {
				running = west.run(west.topicsFrom(east))
			}
			west.awaitLog(running, "source log was truncated")
			east.commit("g", "t", 0, 3)
			east.commit("g", "t", 1, 0)
			groups := west.run(west.groupsFrom(east))
			west.awaitFailure(groups, "cannot translate")
			if west.awaitCommit("g", "east.t", 1); west.committed("g", "east.t", 0) >= 0 {
				t.Error("an offset of the restored partition was translated")
			}
			east.produce("t", 1, "other")
			west.expect("east.t", 1, "other")

			running.stop()
			east.deleteRecords("t", 3) // the evidence expires
			west.awaitFailure(west.run(west.topicsFrom(east)), "source log was truncated")
			west.expect("east.t", 0, "a b c")
		})
	}
}

func TestRestoreIsDistinguishedFromCompaction(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	east := startSite(t, "east",
		nodetest.Topic("t", 3, "cleanup.policy=compact", "segment.ms=1", "min.cleanable.dirty.ratio=0"))
	west := startSite(t, "west", nodetest.Topic("east.t", 3))
	const restored, intact, backdated = 0, 1, 2
	eventTime := time.Now()
	put := func(partition int32, keys ...string) {
		client := east.newClient()
		defer client.Close()
		for _, key := range keys {
			r := &kgo.Record{Topic: "t", Partition: partition, Key: []byte(key), Value: []byte(key)}
			if key == "old" { // its timestamp does not reveal the restore
				r.Timestamp = eventTime
			}
			east.must(client.ProduceSync(east.ctx, r).FirstErr())
		}
	}
	put(intact, "a", "hot")
	restore := east.backUp()
	put(restored, "a", "b")
	put(backdated, "a", "b")
	settings := west.topicsFrom(east, "sync.topic.configs.enabled=false")
	running := west.run(settings)
	west.expect("east.t", restored, "a b")
	west.expect("east.t", backdated, "a b")
	west.expect("east.t", intact, "a hot")
	running.stop()

	restore()
	put(restored, "unread")
	put(backdated, "old")
	for _, partition := range []int32{restored, intact, backdated} {
		east.await("the compaction of offset 1", func() bool {
			put(partition, "hot")
			return east.awaitRecords("t", partition, 2)[1].Offset > 1
		})
	}
	running = west.run(settings)
	west.awaitLog(running, "t-0.*record at offset 0 that was not read")
	west.awaitLog(running, "t-2.*record at offset 0 that was not read")
	west.awaitRecords("east.t", intact, 3)
	west.expect("east.t", restored, "a b")
}

func TestRestoredTarget(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	east, west := startSite(t, "east", nodetest.Topic("t", 1)), startSite(t, "west")
	copyAll := func(values, want string) {
		east.produce("t", 0, values)
		defer west.run(west.topicsFrom(east)).stop()
		west.expect("east.t", 0, want)
	}
	copyAll("a", "a")
	restore := west.backUp()
	copyAll("b", "a b")
	restore() // with the offsets, so the mirror repairs it
	copyAll("c", "a b c")

	// Only the copies are lost, as in an unclean election.
	offsets := west.read("odradek-connect-run-offsets-MirrorSourceConnector", 0)
	state := append(west.read("mm2-offset-maps.internal", 0), offsets...)
	restore()
	west.must(west.newClient().ProduceSync(west.ctx, state...).FirstErr())
	west.produce("east.t", 0, "1 2 3 4 5")
	east.commit("g", "t", 0, 2)
	topics := west.run(west.topicsFrom(east))
	west.awaitFailure(topics, "target log was truncated")
	west.awaitFailure(west.run(west.groupsFrom(east)), "cannot translate")
	topics.stop()

	altered := offsets[len(offsets)-1]
	altered.Value, altered.Timestamp = []byte(`{"offset":0}`), time.Now()
	west.must(west.newClient().ProduceSync(west.ctx, altered).FirstErr())
	west.run(west.topicsFrom(east))
	copies := west.expect("east.t", 0, "a 1 2 3 4 5 b c")
	if got := west.awaitCommit("g", "east.t", 0); got < copies[6].Offset || got > copies[7].Offset {
		t.Errorf("the group before c resumes at offset %d", got)
	}
}

func TestRestoredSourceWithTheSameLastRecordStops(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	east := startSite(t, "east", nodetest.Topic("t", 2))
	west := startSite(t, "west")
	now := time.Now()
	produce := func(partition int32, values string) {
		client := east.newClient()
		for v := range strings.FieldsSeq(values) {
			r := &kgo.Record{Topic: "t", Partition: partition, Value: []byte(v), Timestamp: now}
			east.must(client.ProduceSync(east.ctx, r).FirstErr())
		}
	}
	long := strings.Repeat("a ", 250)
	produce(1, long)
	restore := east.backUp()
	produce(0, "a b c")
	running := west.run(west.topicsFrom(east))
	west.expect("east.t", 0, "a b c")
	west.expect("east.t", 1, strings.TrimSpace(long))
	running.stop()
	restore()
	produce(0, "a x c d")
	produce(1, "b")
	west.awaitLog(west.run(west.topicsFrom(east)), "records that were read at offsets 0 to 2")
	west.expect("east.t", 1, long+"b")
	west.expect("east.t", 0, "a b c")
}

func TestRenamedMirrorStopsInsteadOfRepeating(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	east, west := startSite(t, "east", nodetest.Topic("t", 1)), startSite(t, "west")
	east.produce("t", 0, "a b")
	original, renamed := west.topicsFrom(east), west.topicsFrom(east, "name=renamed")
	running := west.run(original)
	west.expect("east.t", 0, "a b")
	running.stop()

	east.produce("t", 0, "c")
	running = west.run(renamed)
	west.await("a stop or a copy", func() bool {
		return running.hasLogged(`t-0 at offset 2: .*renamed.*offset\W*:1}.*delete topic east.t`) ||
			len(west.read("east.t", 0)) > 2
	})
	running.stop()
	west.expect("east.t", 0, "a b")

	running = west.run(original)
	west.expect("east.t", 0, "a b c")
	running.stop()
	west.alterOffset(renamed, "t", 2)
	east.produce("t", 0, "d")
	running = west.run(renamed)
	west.expect("east.t", 0, "a b c d")
	running.stop()

	west.awaitLog(west.run(west.topicsFrom(east, "name=third")), "t-0 at offset 4")
	west.must(west.admin.DeleteTopic(west.ctx, "east.t"))
	west.expect("east.t", 0, "a b c d")
}

func TestMirrorsOfDifferentTopicsShareTheHeartbeats(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	east := startSite(t, "east", nodetest.Topic("heartbeats", 1), nodetest.Topic("b", 1))
	west := startSite(t, "west")
	east.produce("heartbeats", 0, "1")
	east.produce("b", 0, "b")
	first := west.run(west.topicsFrom(east, "topics=a"))
	west.expect("east.heartbeats", 0, "1")
	first.stop()

	second := west.run(west.topicsFrom(east, "name=second", "topics=b"))
	west.expect("east.b", 0, "b")
	if second.hasLogged("heartbeats-0") {
		t.Fatal("the second mirror objects to the heartbeats of the first")
	}
	west.awaitRecords("east.heartbeats", 0, 2)
}
