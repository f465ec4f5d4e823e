package mirror_test

import (
	"fmt"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/internal/testing/suite"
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

// With a routing transform, a mirror writes the same headers as version 0.3.
func TestCopiesWithOnlyAnOrigin(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	east := startSite(t, "east", nodetest.Topic("t", 1), nodetest.Topic("u", 1))
	west := startSite(t, "west", nodetest.Topic("u", 1))
	east.produce("t", 0, "order")
	east.produce("u", 0, "local")
	west.run(west.topicsFrom(east, identity, "topics=t", "transforms=r", "transforms.r.regex=none",
		"transforms.r.type=RegexRouter", "transforms.r.replacement=none"))
	order := west.expect("t", 0, "order")[0]
	if len(order.Headers) != 1 {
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
