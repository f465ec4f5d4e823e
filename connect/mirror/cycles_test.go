package mirror_test

import (
	"fmt"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/dev/testkit/suite"
	"odradek/node"
	"odradek/node/nodetest"
)

// likeATask is a transactional ID that does not reveal its producer to be an application.
const likeATask = "an:application:0"

// republish writes a record again in a transaction, as a stream processor may.
func (s *site) republish(transactionalID, topic string, r *kgo.Record) {
	producer := s.newClient(kgo.TransactionalID(transactionalID))
	s.must(producer.BeginTransaction())
	s.must(producer.ProduceSync(s.ctx, &kgo.Record{Topic: topic, Value: r.Value, Headers: r.Headers,
		Timestamp: r.Timestamp}).FirstErr())
	s.must(producer.EndTransaction(s.ctx, kgo.TryCommit))
}

func TestDerivedRecordsGoAroundARingOnce(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	a := startSite(t, "a", nodetest.Topic("t", 1), nodetest.Topic("u", 1))
	b, c := startSite(t, "b"), startSite(t, "c")
	b.run(b.topicsFrom(a, identity))
	c.run(c.topicsFrom(b, identity))
	closing := a.run(a.topicsFrom(c, identity))
	a.produce("t", 0, "order")
	order := c.expect("t", 0, "order")[0]
	c.produce("t", 0, "1")
	a.expect("t", 0, "order 1")
	closing.stop()
	c.republish(likeATask, "t", order)
	c.republish(likeATask, "u", order)
	a.run(a.topicsFrom(c, identity))
	b.expect("u", 0, "order")
	b.expect("t", 0, "order 1 order")
	b.produce("t", 0, "2") // any echo would arrive before it
	c.expect("t", 0, "order 1 order 2")
	a.expect("t", 0, "order 1 order 2")
}

func TestFailback(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	east := startSite(t, "east", nodetest.Topic("restored", 1), nodetest.Topic("recreated", 1),
		nodetest.Topic("purged", 1))
	west := startSite(t, "west")
	east.produce("restored", 0, "a")
	east.produce("purged", 0, "a b")
	restore := east.backUp()
	east.produce("restored", 0, "b c")
	east.produce("recreated", 0, "a")
	forward := west.run(west.topicsFrom(east, identity))
	west.expect("restored", 0, "a b c")
	west.expect("recreated", 0, "a")
	west.expect("purged", 0, "a b")
	forward.stop()
	west.produce("restored", 0, "d")

	restore()
	east.produce("restored", 0, "new")
	east.recreate("recreated")
	east.deleteRecords("purged", 2)
	back := east.run(east.topicsFrom(west, identity))
	east.expect("restored", 0, "a new b c d")
	east.expect("recreated", 0, "v w x y z a")
	east.expect("purged", 0, "a b")
	if back.hasLogged("are repeated") {
		t.Error("the failback warned of repeated records")
	}
}

// With a routing transform, a mirror names the source log, but writes no hop.
func TestCopiesWithoutAHop(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	east := startSite(t, "east", nodetest.Topic("t", 1), nodetest.Topic("u", 1))
	west := startSite(t, "west", nodetest.Topic("u", 1))
	east.produce("t", 0, "order")
	east.produce("u", 0, "local")
	west.run(west.topicsFrom(east, identity, "topics=t", "transforms=r", "transforms.r.regex=none",
		"transforms.r.type=RegexRouter", "transforms.r.replacement=none"))
	order := west.expect("t", 0, "order")[0]
	if len(order.Headers) != 2 {
		t.Fatalf("headers: %s", order.Headers)
	}
	west.republish(likeATask, "u", order)
	west.republish("application", "t", order)
	west.produce("t", 0, "w")
	east.run(east.topicsFrom(west, identity))
	east.expect("u", 0, "local order")
	east.expect("t", 0, "order order w")
	east.produce("t", 0, "e")
	west.expect("t", 0, "order order w e")
}

func TestDerivedRecordsOfUnlistedProducers(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	east := startSite(t, "east", nodetest.Topic("t", 1))
	west := startSite(t, "west", nodetest.Setting("authorizer.class.name",
		"org.apache.kafka.metadata.authorizer.StandardAuthorizer"),
		nodetest.Setting("allow.everyone.if.no.acl.found", "true"))
	east.produce("t", 0, "order")
	forward := west.run(west.topicsFrom(east, identity))
	derived := west.expect("t", 0, "order")[0]
	derived.Value = []byte("invoice")
	west.republish("application", "t", derived)
	west.deleteRecords("t", derived.Offset+1)
	east.produce("t", 0, "echo")
	west.expect("t", 0, "invoice echo")
	forward.stop()
	west.produce("t", 0, "w")
	acls := kadm.NewACLs().TransactionalIDs("*").Deny("User:*").DenyHosts("*").
		Operations(kadm.OpDescribe).ResourcePatternType(kadm.ACLPatternLiteral)
	west.must(west.admin.CreateACLs(west.ctx, acls))
	back := east.run(east.topicsFrom(west, identity))
	east.expect("t", 0, "order echo invoice w")
	back.stop()

	// Only the transactional ID can identify the author of a record without a hop.
	derived.Headers, derived.Value = derived.Headers[:1], []byte("bare")
	west.must(west.admin.DeleteACLs(west.ctx, acls))
	west.republish("application", "t", derived)
	west.must(west.admin.CreateACLs(west.ctx, acls))
	back = east.run(east.topicsFrom(west, identity))
	east.awaitFailure(back, "is a mirror or an application")
	west.must(west.admin.DeleteACLs(west.ctx, acls))
	east.expect("t", 0, "order echo invoice w bare")
	west.republish(likeATask, "t", derived)
	last := west.expect("t", 0, "invoice echo w bare bare")[4]
	east.awaitFailure(back, fmt.Sprintf("producer %d is a mirror or", last.ProducerID))
}

func TestRenamingMirrorsInBothDirections(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	east := startSite(t, "east", nodetest.Topic("t", 1), nodetest.Topic("u", 1))
	west := startSite(t, "west", nodetest.Topic("t", 1), nodetest.Topic("u", 1))
	west.run(west.topicsFrom(east, renaming("t", "u")...))
	east.run(east.topicsFrom(west, renaming("u", "t")...))
	east.produce("t", 0, "e")
	west.expect("u", 0, "e")
	west.produce("u", 0, "w")
	east.expect("t", 0, "e w")
	east.produce("t", 0, "last")
	west.expect("u", 0, "e w last")
}

// startNamesake starts a site with the cluster ID that all such sites have.
func startNamesake(t *testing.T, alias string, topics ...string) *site {
	n, err := node.Start(t.Context(), node.Config{ClusterID: "bc4c91338d2f626342cc0A",
		Settings: map[string]string{"log.dirs": t.TempDir(), "listeners": "PLAINTEXT://127.0.0.1:0",
			"shards": "1", "flush.policy": "background", "group.initial.rebalance.delay.ms": "0",
			"offsets.topic.num.partitions": "1", "transaction.state.log.num.partitions": "1"}})
	suite.NoError(t, err)
	t.Cleanup(func() { suite.NoError(t, n.Close()) })
	s := siteAt(t, alias, n.Addrs()[0])
	s.must(s.admin.CreateTopics(s.ctx, 1, 1, nil, topics...))
	return s
}

func renaming(from, to string) []string {
	return []string{identity, "topics=" + from, "transforms=r", "transforms.r.type=RegexRouter",
		"transforms.r.regex=" + from, "transforms.r.replacement=" + to}
}

func TestRingOfClustersWithOneID(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	edge := startNamesake(t, "edge", "t")
	region := startNamesake(t, "region", "t")
	centre := startNamesake(t, "centre", "u")
	region.run(region.topicsFrom(edge, identity, "topics=t"))
	centre.run(centre.topicsFrom(region, renaming("t", "u")...))
	edge.run(edge.topicsFrom(centre, renaming("u", "t")...))
	edge.produce("t", 0, "e")
	centre.expect("u", 0, "e")
	region.produce("t", 0, "r")
	edge.expect("t", 0, "e r")
	centre.produce("u", 0, "c")
	region.expect("t", 0, "e r c")
	edge.produce("t", 0, "last")
	centre.expect("u", 0, "e r c last")
}

func TestOriginWithoutALogInClustersWithOneID(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	region := startNamesake(t, "region", "t")
	centre := startNamesake(t, "centre", "u")
	region.republish(likeATask, "t", &kgo.Record{Value: []byte("old"), Headers: []kgo.RecordHeader{
		{Key: "__mirror.origin", Value: []byte("bc4c91338d2f626342cc0A")}}})
	settings := centre.topicsFrom(region, renaming("t", "u")...)
	stopped := centre.run(settings)
	centre.awaitFailure(stopped, "set unidentified.copies to skip")
	stopped.stop()
	centre.run(append(settings, "unidentified.copies=copy"))
	centre.expect("u", 0, "old")
}
