package broker

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/record"
	"odradek/core/shard"
	"odradek/core/stats"
	"odradek/core/wire"
	"odradek/replica"
)

// idleReader has a fetch session in which all partitions of the test topic are idle.
type idleReader struct {
	*testConn
	next kmsg.FetchRequest
}

func newCountingNode(t *testing.T, partitions int) *testNode {
	n := newTestNode(t, partitions, withAuthorizer()...)
	n.shard.ctx.Counters = &shard.Counters{Opened: map[string]int64{}}
	return n
}

func newIdleReader(n *testNode, id kafka.BrokerID) *idleReader {
	r := &idleReader{n.connect(), kmsg.NewFetchRequest()}
	r.next.Version, r.next.ReplicaID, r.next.MinBytes, r.next.SessionEpoch = 12, int32(id), 1, 0
	r.next.Topics = []kmsg.FetchRequestTopic{{Topic: testTopic}}
	for i := range n.shard.partitions.TopicNamed(testTopic).Partitions {
		p := kmsg.NewFetchRequestTopicPartition()
		p.Partition, p.PartitionMaxBytes = int32(i), 1<<20
		r.next.Topics[0].Partitions = append(r.next.Topics[0].Partitions, p)
	}
	for range 5 {
		r.poll()
	}
	return r
}

// poll fetches without waiting. The response must have no records.
func (r *idleReader) poll() []kmsg.FetchResponseTopic {
	response := exchange[*kmsg.FetchResponse](r.testConn, &r.next)
	r.next.SessionID, r.next.Topics, r.next.ForgottenTopics = response.SessionID, nil, nil
	r.next.SessionEpoch++
	return response.Topics
}

func (r *idleReader) beginLongPoll() {
	q := r.next
	q.MaxWaitMillis, r.responses = 60_000, 0
	r.receive(frameOf(&q, wire.KeyFetch))
	r.next.SessionEpoch++
	r.node.runUntilIdle()
}

func TestIncrementalFetchReadsOnlyChangedPartitions(t *testing.T) {
	n := newCountingNode(t, 50)
	r, read := newIdleReader(n, kafka.NoBroker), &n.shard.ctx.Counters.Traffic[stats.Fetches]
	*read = 0
	r.poll()
	if r.beginLongPoll(); r.responses != 0 {
		t.Fatal("a fetch of idle partitions did not wait")
	}
	n.send(17, smallBatch(7, 0))
	if r.responses != 1 || r.spliced == 0 || *read != 1 {
		t.Errorf("%d responses with %d bytes after %d partition reads", r.responses, r.spliced, *read)
	}
}

func TestIdlePartitionReportsErrors(t *testing.T) {
	for want, change := range map[kafka.ErrorCode]func(*testNode){
		kafka.ErrNotLeaderOrFollower: func(n *testNode) { n.commitLeader(0, kafka.NoBroker) },
		kafka.ErrUnknownTopicOrPartition: func(n *testNode) {
			n.apply(&record.RemoveTopicRecord{TopicID: n.topic})
		},
		kafka.ErrTopicAuthorizationFailed: func(n *testNode) {
			n.setACL(kmsg.ACLPermissionTypeDeny, kmsg.ACLOperationRead)
		},
	} {
		n := newCountingNode(t, 1)
		r := newIdleReader(n, kafka.NoBroker)
		change(n)
		if got := r.poll(); len(got) != 1 || kafka.ErrorCode(got[0].Partitions[0].ErrorCode) != want {
			t.Errorf("got %+v, want %v", got, want)
		}
	}
}

func TestLongPollOutlivesItsSession(t *testing.T) {
	n := newCountingNode(t, 2)
	r := newIdleReader(n, kafka.NoBroker)
	r.beginLongPoll()
	r.next.SessionEpoch = -1
	exchange[*kmsg.FetchResponse](n.connect(), &r.next)
	if n.send(1, smallBatch(7, 0)); r.spliced == 0 {
		t.Error("the fetch missed a record")
	}
}

func TestLaterFetchCompletesTheLongPollOfItsSession(t *testing.T) {
	n := newCountingNode(t, 2)
	first := newIdleReader(n, kafka.NoBroker)
	first.beginLongPoll()
	second := &idleReader{n.connect(), first.next}
	second.beginLongPoll()
	if n.send(1, smallBatch(7, 0)); first.responses != 1 || second.spliced == 0 {
		t.Errorf("%d responses to the first, %d bytes for the second", first.responses, second.spliced)
	}
}

// A follower of an idle partition counts as caught up as of its last fetch. After a long idle
// period, an append makes the leader propose to remove the follower from the ISR, unless the
// follower has kept fetching that partition.
func TestIdleFollowerIsCaughtUpAsOfItsLastFetch(t *testing.T) {
	const lag = 10 * time.Second
	for _, c := range []struct{ fetches, forgets, stays bool }{
		{fetches: true, stays: true}, {fetches: false}, {fetches: true, forgets: true},
	} {
		n := newCountingNode(t, 2)
		self := n.shard.ctx.Node.NodeID
		both := []kafka.BrokerID{self, self + 1}
		for _, leader := range n.shard.Replicas() {
			leader.Assign(n.Now(), replica.Assignment{Leader: self, Epoch: leader.Epoch(), Version: 1,
				Replicas: both, ISR: both})
		}
		n.shard.ctx.Node.Cluster = &config.Cluster{LagMs: lag.Milliseconds()}
		r := newIdleReader(n, self+1)
		n.loop.Turn(n.Now().Plus(2 * lag))
		if c.forgets {
			r.next.ForgottenTopics = []kmsg.FetchRequestForgottenTopic{
				{Topic: testTopic, Partitions: []int32{0}}}
		}
		if c.fetches {
			r.poll()
		}
		n.send(0, smallBatch(7, 0)).expect("the append", kafka.None, 0)
		shrink := n.shard.Replica(kafka.TopicPartition{Topic: n.topic}).Propose(n.Now(), lag, nil)
		if (shrink == nil) != c.stays {
			t.Errorf("%+v: proposed %+v", c, shrink)
		}
	}
}
