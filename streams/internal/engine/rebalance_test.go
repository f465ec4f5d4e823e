package engine_test

import (
	"log/slog"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/gateway"
	"odradek/client/gateway/franz"
	"odradek/dev/testkit/suite"
	"odradek/netio/wait"
	"odradek/streams"
	"odradek/streams/internal/assign"
)

func TestRebalances(t *testing.T) {
	suite.LongOnly(t)
	atLeastOnce := streams.Config{AtLeastOnce: true}
	scenarios(t, map[string]func(*fixture){
		"a slow member":               func(f *fixture) { slowMember(f, streams.Config{}) },
		"a slow member at least once": func(f *fixture) { slowMember(f, atLeastOnce) },
		"a hung leader":               func(f *fixture) { hungLeader(f, streams.Config{}) },
		"a hung leader at least once": func(f *fixture) { hungLeader(f, atLeastOnce) },
		"reordered pipelines":         reorderedPipelines,
	})
}

// peer is a member of the group "app" that the test controls. It has no tasks.
type peer struct {
	gateway.Member
	f            *fixture
	subscription assign.Subscription
}

// newPeer returns a peer that has joined. It leads the group if it has joined first.
func (f *fixture) newPeer(
	s assign.Subscription, distribute func([]gateway.MemberMetadata) ([][]byte, error),
) *peer {
	g, err := franz.New(
		f.Context(), slog.New(slog.DiscardHandler), kgo.SeedBrokers(f.cluster.Addrs()...))
	suite.NoError(f, err)
	f.Cleanup(g.Close)
	member, err := g.NewMember(gateway.MemberConfig{
		Group: "app", ProtocolType: assign.ProtocolType, Protocol: assign.Protocol, Assign: distribute,
		SessionTimeout: 2 * waitMax, RebalanceTimeout: 2 * waitMax,
		HeartbeatInterval: 30 * time.Millisecond})
	suite.NoError(f, err)
	f.Cleanup(member.Leave)
	p := &peer{member, f, s}
	f.await("the first join", func() bool { _, err := p.Join(s.Encode()); return err == nil })
	return p
}

func (p *peer) startJoin() {
	p.subscription.Nonce += "+"
	p.StartJoin(p.subscription.Encode())
}

func (p *peer) finishJoin() {
	p.f.Helper()
	if _, done, err := p.AwaitJoin(waitMax); !done || err != nil {
		p.f.Fatalf("the join has not succeeded: %v", err)
	}
}

func (p *peer) awaitRebalance() {
	p.f.Helper()
	p.f.await("a rebalance", func() bool { return p.Status() == gateway.Rebalancing })
}

// admit completes the rebalance that a new member starts.
func (p *peer) admit() {
	p.f.Helper()
	p.awaitRebalance()
	p.startJoin()
	p.finishJoin()
}

// bystander returns the subscription of a member whose version is older than any other.
func bystander() assign.Subscription {
	return assign.Subscription{Version: &assign.Version{Revision: -1}}
}

func slowMember(f *fixture, config streams.Config) {
	slow := f.newPeer(bystander(), assign.Leader{}.Distribute)
	a := f.start(wordCount(), config)
	slow.admit()
	a.awaitTasks(4, 0)
	b := f.start(wordCount(), config)
	f.await("the join", func() bool { return a.Metrics().State == streams.StateRebalancing })
	f.write(10)
	f.expectCounts()
	f.await("the commit", func() bool { return a.Metrics().Processed == 11 })
	if n, _, err := a.counts().Get("0"); n != 1 {
		f.Errorf("Get during the rebalance = %d, %v", n, err)
	}

	slow.Leave()
	for n := 1; b.Metrics().Processed == 0; n++ {
		f.write(n)
		f.expectCounts()
	}
	a.awaitTasks(2, 0)
	b.awaitTasks(2, 0)
	f.write(10)
	if f.expectCounts(); a.Metrics().FailedCommits > 0 {
		f.Errorf("%d commits failed", a.Metrics().FailedCommits)
	}
}

// hungLeader withholds the assignment of a generation. That generation starts while a handler runs,
// so the coordinator rejects the first attempt to commit.
func hungLeader(f *fixture, config streams.Config) {
	var hang, hung, handling atomic.Bool
	resume := make(chan bool, 1)
	defer close(resume)
	leader := f.newPeer(bystander(), func(members []gateway.MemberMetadata) ([][]byte, error) {
		if hang.Load() {
			hung.Store(true)
			<-resume
		}
		return assign.Leader{}.Distribute(members)
	})
	in := f.start(wordCountWith(func(line string) []string {
		handling.Store(true)
		wait.Until(f.Context(), time.Millisecond, hung.Load)
		return strings.Fields(line)
	}), config)
	leader.admit()
	in.awaitTasks(4, 0)
	hang.Store(true)
	f.start(wordCount(), config)
	f.await("the join", func() bool { return in.Metrics().State == streams.StateRebalancing })
	f.write(10)
	f.await("the handler", handling.Load)
	leader.startJoin()
	f.expectCounts()
	resume <- true
	leader.finishJoin()
	leader.Leave()
	f.await("the commit", func() bool { return in.Metrics().Processed == 11 })
	f.write(10)
	if f.expectCounts(); in.Metrics().FailedCommits > 0 {
		f.Errorf("%d commits failed", in.Metrics().FailedCommits)
	}
}

func reorderedPipelines(f *fixture) {
	f.cluster.CreateTopic("other", 4)
	topology := func(topics ...string) *streams.Topology {
		t := streams.NewTopology("app")
		for _, topic := range topics {
			from(t, topic).GroupByKey().Count(topic).ToStream().
				To("counts", streams.String, streams.Decimal)
		}
		return t
	}
	write := func() {
		for i := range 20 {
			topic := []string{"lines", "other"}[i%2]
			f.produce(topic, strconv.Itoa(i), "")
			f.counts[strconv.Itoa(i)]++
		}
		f.expectCounts()
	}
	a := f.start(topology("lines", "other"), streams.Config{Address: "a"})
	write()
	b := f.start(topology("other", "lines"), streams.Config{Address: "b"})
	a.awaitTasks(3, 0)
	b.awaitTasks(3, 0)
	write()
	for i := range 20 {
		var addresses []string
		for _, in := range []*instance{a, b} {
			view, err := streams.QueryStore[string, int64](in.App, "other")
			suite.NoError(f, err)
			owner, err := view.Owner(strconv.Itoa(i))
			suite.NoError(f, err)
			addresses = append(addresses, owner.Address)
		}
		if addresses[0] != addresses[1] {
			f.Errorf("the instances locate key %d on %v", i, addresses)
		}
	}
	a.stop()
	write()
}
