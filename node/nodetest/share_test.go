package nodetest_test

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/sharepartition"
	"odradek/dev/testkit/suite"
	"odradek/node/nodetest"
)

func TestShareSessionLifecycle(t *testing.T) {
	q := startQueue(t, 1, nodetest.Setting("group.share.max.share.sessions", "2"),
		nodetest.Setting("group.share.max.size", "2"))
	q.produce(0, 1)
	q.produce(0, 1)
	old, a, b := q.consumer("a"), q.consumer("a"), q.consumer("b")
	old.send().expect("0:0-1x1")
	b.sendNow().expect()
	q.consumer("c").sendNow().expect("SHARE_SESSION_LIMIT_REACHED")

	// When member "a" opens a new session, that session inherits its record locks. Using or closing
	// the old connection no longer affects them.
	a.sendNow().expect()
	old.send().expect("SHARE_SESSION_NOT_FOUND")
	suite.NoError(q.t, old.conn.Close())
	b.ack(0, sharepartition.Accept).sendNow().expect("INVALID_RECORD_STATE")
	a.ack(0, sharepartition.Accept).sendNow().expect()

	// A disconnect during a long poll releases the locks and the session's slot.
	a.next.MaxWaitMillis = 600_000
	suite.NoError(q.t, a.send().conn.Close())
	b.send().expect("0:1-1x2")
	q.consumer("c").sendNow().expect()
}

func TestShareFetchRejectsInvalidPartitionLists(t *testing.T) {
	q := startQueue(t, 1)
	q.produce(0, 1)
	a := q.consumer("a")
	a.send().expect("0:0-0x1")
	listed := &a.ack(0, sharepartition.Accept).next.Topics[0].Partitions
	*listed = append(*listed, (*listed)[0])
	a.sendNow().expect("INVALID_RECORD_STATE")
	*listed = nil
	for p := range int32(1000) {
		*listed = append(*listed, kmsg.ShareFetchRequestTopicPartition{Partition: p})
	}
	a.sendNow().expect("SHARE_SESSION_NOT_FOUND")
	q.consumer("b").send().expect("0:0-0x2")
}

func TestShareFetchesWakeInTurn(t *testing.T) {
	q := startQueue(t, 4)
	var consumers []*shareConsumer
	for _, member := range []string{"a", "b", "c", "d"} {
		c := q.consumer(member)
		c.next.MaxBytes = 1
		consumers = append(consumers, c.send())
	}
	var got []string
	for p := range consumers {
		q.produce(int32(p), 1)
	}
	for _, c := range consumers {
		got = append(got, c.receive()[0])
	}
	slices.Sort(got)
	if want := []string{"0:0-0x1", "1:0-0x1", "2:0-0x1", "3:0-0x1"}; !slices.Equal(got, want) {
		t.Errorf("received %v, want %v", got, want)
	}
}

func TestShareFetchWaitsForMinBytes(t *testing.T) {
	q := startQueue(t, 1)
	q.produce(0, 600)
	a := q.consumer("a")
	a.next.MinBytes = 1000
	a.send()
	q.produce(0, 600)
	a.expect("0:0-1x1")
}

func TestShareStateSurvivesKillAndFollowsReset(t *testing.T) {
	q := startQueue(t, 1)
	for range 3 {
		q.produce(0, 1)
	}
	a := q.consumer("a")
	a.send().expect("0:0-2x1")
	a.ack(0, sharepartition.Release).ack(1, sharepartition.Accept).send().expect("0:0-0x2")
	leader := q.Leader("jobs", 0)
	q.Kill(leader)
	q.Restart(leader)
	q.consumer("b").send().expect("0:0-0x2", "0:2-2x1")
	q.reset(1) // b's open session keeps the partition loaded during the reset
	q.consumer("c").send().expect("0:1-2x1")
}

func TestShareFetchSkipsAbortedRecords(t *testing.T) {
	q := startQueue(t, 1, nodetest.Setting("transaction.state.log.num.partitions", "1"))
	q.configure("share.isolation.level", "read_committed")
	producer := q.newClient(kgo.TransactionalID("producer"))
	suite.NoError(q.t, producer.BeginTransaction())
	suite.NoError(q.t, producer.ProduceSync(t.Context(), kgo.StringRecord("aborted")).FirstErr())
	q.produce(0, 1)
	a := q.consumer("a").send()
	suite.NoError(q.t, producer.EndTransaction(t.Context(), kgo.TryAbort))
	a.expect("0:1-2x1") // offset 0 is aborted; 2 is the abort marker
}

func TestShareFetchIsAuthorizedAndThrottled(t *testing.T) {
	q := startQueue(t, 1, nodetest.Setting("allow.everyone.if.no.acl.found", "true"),
		nodetest.Setting("authorizer.class.name",
			"org.apache.kafka.metadata.authorizer.StandardAuthorizer"))
	deny := func(b *kadm.ACLBuilder) {
		_, err := q.admin.CreateACLs(t.Context(), b.Deny("User:ANONYMOUS").DenyHosts("*").
			Operations(kadm.OpRead).ResourcePatternType(kadm.ACLPatternLiteral))
		suite.NoError(q.t, err)
	}
	q.produce(0, 500_000)
	_, err := q.admin.AlterClientQuotas(t.Context(), []kadm.AlterClientQuotaEntry{{
		Entity: kadm.ClientQuotaEntity{{Type: "user"}},
		Ops:    []kadm.AlterClientQuotaOp{{Key: "consumer_byte_rate", Value: 1000}}}})
	suite.NoError(q.t, err)
	a, b := q.consumer("a"), q.consumer("b")
	a.send().expect("throttled", "0:0-0x1")
	_, err = q.admin.AlterClientQuotas(t.Context(), []kadm.AlterClientQuotaEntry{{
		Entity: kadm.ClientQuotaEntity{{Type: "user"}},
		Ops:    []kadm.AlterClientQuotaOp{{Key: "consumer_byte_rate", Remove: true}}}})
	suite.NoError(q.t, err)
	deny(kadm.NewACLs().Topics("jobs"))
	a.ack(0, sharepartition.Accept).send().
		expect("TOPIC_AUTHORIZATION_FAILED", "TOPIC_AUTHORIZATION_FAILED")
	deny(kadm.NewACLs().Groups("mail"))
	b.send().expect("GROUP_AUTHORIZATION_FAILED")
}

func TestShareConsumerRetriesThenDeadLetters(t *testing.T) {
	q := startQueue(t, 1)
	q.configure("share.delivery.count.limit", "3")
	q.configure("share.redelivery.backoff.ms", "10")
	q.configure("errors.deadletterqueue.topic.name", "dlq.jobs")
	q.produce(0, 1)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	consumer := q.newClient(kgo.ShareGroup("mail"), kgo.ConsumeTopics("jobs"),
		kgo.FetchMaxWait(50*time.Millisecond))
	for want := int32(1); want <= 3; want++ {
		records := consumer.PollFetches(ctx).Records()
		if len(records) != 1 || records[0].DeliveryCount() != want {
			t.Fatalf("delivery %d has records %v", want, records)
		}
		records[0].Ack(kgo.AckRelease)
		suite.NoError(q.t, consumer.FlushAcks(ctx))
	}
	// The broker retries writing the dead letter until the dead-letter topic exists.
	q.CreateTopic("dlq.jobs", 1, "errors.deadletterqueue.group.enable=true")
	if n := q.newClient(kgo.ConsumeTopics("dlq.jobs")).PollFetches(ctx).NumRecords(); n != 1 {
		t.Errorf("%d dead letters, want 1", n)
	}
}

func TestDeposedLeaderDeliversNothing(t *testing.T) {
	suite.LongOnly(t)
	q := startQueue(t, 1, nodetest.Nodes(3))
	q.produce(0, 1)
	a := q.consumer("a")
	a.send().expect("0:0-0x1")
	q.produce(0, 1)
	// Read the share state with a higher leader epoch, as a new leader would, without the current
	// leader's knowledge. Only one node is the share coordinator, so try all three.
	for id := 1; id <= 3; id++ {
		_, err := q.client.Broker(id).Request(t.Context(), &kmsg.ReadShareGroupStateRequest{
			GroupID: "mail", Topics: []kmsg.ReadShareGroupStateRequestTopic{{TopicID: q.topic.ID,
				Partitions: []kmsg.ReadShareGroupStateRequestTopicPartition{{LeaderEpoch: 100}}}}})
		suite.NoError(q.t, err)
	}
	a.send().expect("NOT_LEADER_OR_FOLLOWER")
}
