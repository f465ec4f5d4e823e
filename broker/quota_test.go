package broker

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/quota"
)

// exchangeFrame sends a frame and decodes the response as the response to q.
func (c *testConn) exchangeFrame(frame []byte, q kmsg.Request) kmsg.Response {
	c.node.t.Helper()
	c.output = c.output[:0]
	c.receive(frame)
	for i := 0; len(c.output) == 0 && i < 1000; i++ {
		c.node.turn()
	}
	response, body := q.ResponseKind(), c.output[8:]
	if q.IsFlexible() {
		body = body[1:]
	}
	if err := response.ReadFrom(body); err != nil {
		c.node.t.Fatal(err)
	}
	return response
}

func exchange[R kmsg.Response](c *testConn, q kmsg.Request) R {
	return c.exchangeFrame(frameOf(q, q.Key()), q).(R)
}

func (c *testConn) muted() bool { return c.paused }

func (n *testNode) setQuota(entity, name string, kind quota.Kind, value float64) {
	n.t.Helper()
	r := exchange[*kmsg.AlterClientQuotasResponse](n.connect(), &kmsg.AlterClientQuotasRequest{
		Entries: []kmsg.AlterClientQuotasRequestEntry{{
			Entity: []kmsg.AlterClientQuotasRequestEntryEntity{{Type: entity, Name: &name}},
			Ops:    []kmsg.AlterClientQuotasRequestEntryOp{{Key: kind.String(), Value: value}}}}})
	if r.Entries[0].ErrorCode != 0 {
		n.t.Fatalf("%+v", r)
	}
}

func TestFetchQuotaCountsRecordsAndOutlivesTheConnection(t *testing.T) {
	n := newTestNode(t, 1)
	c := n.connect()
	for range 20 {
		c.receive(n.produce(9, 0))
	}
	n.runUntilIdle()
	n.setQuota(quota.User, "ANONYMOUS", quota.Fetch, 1000)
	c.receive(n.fetch(0, 0))
	c.receive(n.fetch(0, 0))
	if n.runUntilIdle(); !c.muted() || c.spliced < 1000 || c.spliced > 2000 {
		t.Fatalf("muted: %v, after %d bytes", c.muted(), c.spliced)
	}
	again := n.connect()
	r := again.exchangeFrame(n.fetch(0, 0), &kmsg.FetchRequest{Version: 13}).(*kmsg.FetchResponse)
	if len(r.Topics) > 0 || int64(r.ThrottleMillis) < c.spliced-1000 {
		t.Errorf("a new connection gets %+v", r)
	}
	n.loop.Turn(n.Now().Plus(kafka.Milliseconds(int64(r.ThrottleMillis))))
	if c.muted() || again.muted() {
		t.Error("muted for longer than the throttle time")
	}
}

func TestRemovingAQuotaUnmutesItsConnections(t *testing.T) {
	n := newTestNode(t, 1)
	n.setQuota(quota.User, "ANONYMOUS", quota.Produce, 1)
	c := n.connect()
	c.receive(n.produce(9, 0))
	n.runUntilIdle()
	if !c.muted() {
		t.Fatal("the connection is not muted")
	}
	exchange[*kmsg.AlterClientQuotasResponse](n.connect(), &kmsg.AlterClientQuotasRequest{
		Entries: []kmsg.AlterClientQuotasRequestEntry{{
			Entity: []kmsg.AlterClientQuotasRequestEntryEntity{{Type: quota.User, Name: new("ANONYMOUS")}},
			Ops:    []kmsg.AlterClientQuotasRequestEntryOp{{Key: quota.Produce.String(), Remove: true}}}}})
	n.runUntilIdle()
	if c.muted() {
		t.Error("the connection stays muted without a quota")
	}
}

func TestRequestTimeIsMeasuredAndItsThrottleCapped(t *testing.T) {
	n := newTestNode(t, 1)
	n.setQuota(quota.ClientID, "test", quota.RequestTime, 1)
	clock := n.Now()
	n.shard.ctx.World.ReadClock = func() kafka.Instant {
		clock = clock.Plus(40 * time.Millisecond)
		return clock
	}
	c := n.connect()
	// the quota allows a burst of 100 ms; each request takes 80 ms
	for _, want := range []int32{0, 1000} {
		r := exchange[*kmsg.ListOffsetsResponse](c, &kmsg.ListOffsetsRequest{Version: 2, ReplicaID: -1})
		if r.ThrottleMillis != want || c.muted() != (want > 0) {
			t.Errorf("throttled for %d ms, not %d; muted: %v", r.ThrottleMillis, want, c.muted())
		}
	}
}

func TestIPConnectionRateClosesConnections(t *testing.T) {
	n := newTestNode(t, 1)
	n.setQuota(quota.IP, "::ffff:127.0.0.1", quota.Connections, 1)
	var all []*testConn
	for range 20 {
		all = append(all, n.connect())
	}
	n.loop.Turn(n.Now().Plus(time.Second))
	for i, c := range all {
		if rejected := i > 10; c.closed != rejected || c.muted() != rejected {
			t.Errorf("connection %d: closed %v, muted %v", i, c.closed, c.muted())
		}
	}
	if n.connect().muted() {
		t.Error("refused connections were counted")
	}
}

func TestBrokerConnectionRateDelaysConnections(t *testing.T) {
	const rate = config.MaxConnectionCreationRate
	for _, name := range []string{rate, config.ListenerSetting("PLAINTEXT", rate)} {
		n := newTestNode(t, 1, config.Entry{Name: name, Value: "1"})
		var all []*testConn
		for range 30 {
			all = append(all, n.connect())
		}
		n.loop.Turn(n.Now().Plus(5 * time.Second))
		for i, c := range all { // the burst is 10 connections, and newTestNode has used one
			if c.muted() != (i >= 9+5) || c.closed != (i > 9+10) {
				t.Errorf("%s, connection %d: closed %v, muted %v", name, i, c.closed, c.muted())
			}
		}
	}
}

func TestMutationQuotaMutesOldVersionsAndRejectsNewOnes(t *testing.T) {
	n := newTestNode(t, 1)
	n.setQuota(quota.ClientID, "test", quota.Mutations, 5)
	c := n.connect()
	grown := exchange[*kmsg.CreatePartitionsResponse](c, &kmsg.CreatePartitionsRequest{Version: 2,
		ValidateOnly: true, Topics: []kmsg.CreatePartitionsRequestTopic{{Topic: testTopic, Count: 101}}})
	if grown.Topics[0].ErrorCode != 0 || grown.ThrottleMillis != 9000 || !c.muted() {
		t.Errorf("100 partitions with a burst of 55: %+v", grown)
	}
	deleted := exchange[*kmsg.DeleteTopicsResponse](n.connect(),
		&kmsg.DeleteTopicsRequest{Version: 5, TopicNames: []string{testTopic}})
	if deleted.Topics[0].ErrorCode != int16(kafka.ErrThrottlingQuotaExceeded) ||
		n.shard.ctx.Image.Topic(testTopic) == nil {
		t.Errorf("a deletion over the quota: %+v", deleted)
	}
}

func TestQuotasAndMetricsAllocateNothing(t *testing.T) {
	l := newLoad(t, 13, config.FlushBackground,
		config.Entry{Name: config.MetricsListener, Value: "127.0.0.1:0"})
	for _, kind := range []quota.Kind{quota.Produce, quota.Fetch, quota.RequestTime} {
		l.setQuota(quota.ClientID, "test", kind, 1e12)
	}
	round := func() { l.produceRound(); l.fetchRound(3) }
	for range 20 {
		round()
	}
	if got := testing.AllocsPerRun(20, round); got > 0 {
		t.Errorf("%v allocations in a round", got)
	}
}

func TestQuotaExemptionRequiresClusterAction(t *testing.T) {
	for _, kind := range []quota.Kind{quota.Fetch, quota.RequestTime} {
		n := newTestNode(t, 1, withAuthorizer()...)
		value := map[quota.Kind]float64{quota.Fetch: 1, quota.RequestTime: 1e-6}[kind]
		n.setQuota(quota.User, "ANONYMOUS", kind, value)
		follower := &kmsg.FetchRequest{Version: 11, ReplicaID: 2, SessionEpoch: -1}
		if exchange[*kmsg.FetchResponse](n.connect(), follower).ThrottleMillis != 0 {
			t.Errorf("%v throttles a follower", kind)
		}
		exchange[*kmsg.CreateACLsResponse](n.connect(), &kmsg.CreateACLsRequest{Version: 3,
			Creations: []kmsg.CreateACLsRequestCreation{{ResourceType: kmsg.ACLResourceTypeCluster,
				ResourceName: "kafka-cluster", ResourcePatternType: kmsg.ACLResourcePatternTypeLiteral,
				Principal: "User:*", Host: "*", Operation: kmsg.ACLOperationClusterAction,
				PermissionType: kmsg.ACLPermissionTypeDeny}}})
		if exchange[*kmsg.FetchResponse](n.connect(), follower).ThrottleMillis == 0 {
			t.Errorf("%v does not throttle a client that poses as a follower", kind)
		}
	}
}

// BenchmarkCountedProduce measures the overhead of metrics and quotas on a small Produce.
func BenchmarkCountedProduce(b *testing.B) {
	for _, with := range []string{"nothing", "metrics", "quota"} {
		b.Run(with, func(b *testing.B) {
			var settings []config.Entry
			if with == "metrics" {
				settings = []config.Entry{{Name: config.MetricsListener, Value: "127.0.0.1:0"}}
			}
			l := newLoad(b, 13, config.FlushBackground, settings...)
			if with == "quota" {
				l.setQuota(quota.ClientID, "test", quota.Produce, 1e12)
			}
			for range 100 {
				l.produceRound()
			}
			b.ResetTimer()
			for n := 0; n < b.N; n += loadConnections * loadInFlight {
				l.produceRound()
			}
		})
	}
}
