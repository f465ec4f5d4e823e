package engine_test

import (
	"maps"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/gateway"
	"odradek/dev/testkit/suite"
	"odradek/netio/wait"
	"odradek/streams"
	"odradek/streams/internal/assign"
	"odradek/streams/internal/engine"
)

func TestAssignments(t *testing.T) {
	suite.LongOnly(t)
	scenarios(t, map[string]func(*fixture){
		"a distant owner":                 distantOwner,
		"a revoked task at least once":    revokedAtLeastOnce,
		"a deployment during a join":      deploymentDuringJoin,
		"a superseded task":               supersededTask,
		"a new layout spares other tasks": newLayoutSparesTasks,
	})
}

// serve makes the peer take part in all rebalances, until the test ends.
func (p *peer) serve() {
	var serving sync.WaitGroup
	serving.Go(func() {
		for wait.Sleep(p.f.Context(), time.Millisecond) {
			if p.Status() != gateway.Stable {
				p.startJoin()
				_, _, _ = p.AwaitJoin(2 * waitMax) // a failure leads to another join
			}
		}
	})
	p.f.Cleanup(serving.Wait)
}

// editing returns an assignor that lets edit change each assignment.
func editing(
	edit func(assign.Subscription, *assign.Assignment),
) func([]gateway.MemberMetadata) ([][]byte, error) {
	return func(members []gateway.MemberMetadata) ([][]byte, error) {
		encoded, err := assign.Leader{}.Distribute(members)
		for i := range encoded {
			s, _ := assign.DecodeSubscription(members[i].Metadata)
			a, _ := assign.DecodeAssignment(encoded[i])
			edit(s, &a)
			encoded[i] = a.Encode(nil)
		}
		return encoded, err
	}
}

// slowJoins is a client hook that delays the responses to JoinGroup.
type slowJoins struct{}

func (slowJoins) OnBrokerRead(_ kgo.BrokerMetadata, key int16, _ int, _, _ time.Duration, _ error) {
	if key == kmsg.JoinGroup.Int16() {
		//tidy:allow sleeping-test the delay simulates a slow network
		time.Sleep(300 * time.Millisecond)
	}
}

// distantOwner moves tasks from a member that is always the last to ask for its assignment.
func distantOwner(f *fixture) {
	f.newPeer(bystander(), assign.Leader{}.Distribute).serve()
	far := f.start(wordCount(), streams.Config{ClientOptions: []kgo.Opt{kgo.WithHooks(slowJoins{})}})
	far.awaitTasks(4, 0)
	f.start(wordCount(), streams.Config{}).awaitTasks(2, 0)
	far.awaitTasks(2, 0)
}

// revokedAtLeastOnce sends an unusable assignment while a handler runs. With a processing timeout
// below the session timeout, an instance must wait for the assignment before it commits.
func revokedAtLeastOnce(f *fixture) {
	var revoke, revoked, handling atomic.Bool
	leader := f.newPeer(bystander(), editing(func(_ assign.Subscription, a *assign.Assignment) {
		if revoke.Load() {
			a.Legacy = true
			revoked.Store(true)
		}
	}))
	t := streams.NewTopology("app")
	streams.FlatMapValues(from(t, "lines"), func(line string) []string {
		handling.Store(true)
		wait.Until(f.Context(), time.Millisecond, revoked.Load)
		return strings.Fields(line)
	}).GroupByKey().Count("counts")
	config := streams.Config{AtLeastOnce: true, CommitInterval: time.Millisecond,
		ProcessingTimeout: waitMax}
	in := f.start(t, config)
	leader.admit()
	in.awaitTasks(2, 0)
	revoke.Store(true)
	f.start(t, config)
	f.await("the join", func() bool { return in.Metrics().State == streams.StateRebalancing })
	f.write(1)
	f.await("the handler", handling.Load)
	leader.serve()
	in.awaitLog(engine.ErrOldRelease.Error())
	ends, err := f.admin.ListEndOffsets(f.Context(), changelogTopic)
	suite.NoError(f, err)
	if n := ends[changelogTopic][0].Offset + ends[changelogTopic][1].Offset; n != 0 {
		f.Errorf("the former owner wrote %d changelog records", n)
	}
}

// deploymentDuringJoin tells an instance that all members are current after it has read a later
// revision. It must not delete the store that this revision discards.
func deploymentDuringJoin(f *fixture) {
	leader := f.newPeer(bystander(), editing(func(s assign.Subscription, a *assign.Assignment) {
		a.AllCurrent = s.Address == "old" && s.Version.Current
	}))
	s := steppedEngine{config: engine.Config{Address: "old"}}
	s.start(f, counting("a", "b"))
	s.until("the join", func(*engine.View) bool { return leader.Status() == gateway.Rebalancing })
	leader.admit()
	f.produce("lines", "k", "")
	s.process(1)
	t := counting("a")
	t.DiscardStore("b", "unused")
	f.start(t, streams.Config{})
	s.until("the join", func(v *engine.View) bool { return !v.Assigned })
	s.skew += time.Hour // makes the next step read the manifest
	suite.NoError(f, s.engine.Step())
	leader.serve()
	s.until("the assignment", func(v *engine.View) bool { return v.Assigned })
	suite.NoError(f, s.engine.Step())
	if topics, err := f.admin.ListTopics(f.Context()); err != nil || !topics.Has("app-b-changelog") {
		f.Errorf("the changelog was deleted, or the request failed: %v", err)
	}
}

// supersededTask offers an old version a task that a later one has run.
func supersededTask(f *fixture) {
	var offered atomic.Bool
	f.newPeer(bystander(), editing(func(s assign.Subscription, a *assign.Assignment) {
		if s.Incumbent && len(a.Unassigned) > 0 && !offered.Swap(true) {
			a.Active, a.Unassigned = []int{0, 1}, nil
		}
	})).serve()
	old := f.start(counting("a"), streams.Config{})
	old.awaitTasks(2, 0)
	next := f.start(counting("a", "b"), streams.Config{})
	next.awaitTasks(1, 0)
	next.stop()
	old.awaitLog("released a task")
	old.awaitLog("no instance may run some tasks")
	old.awaitTasks(1, 0)
	if m := old.Metrics(); m.UnassignedTasks != 1 || len(m.Tasks) != 1 {
		f.Errorf("%d tasks are unassigned, and the instance has %v", m.UnassignedTasks, m.Tasks)
	}
}

// starts counts how often each task has started.
type starts map[string]int

type startCounter struct {
	engine.NoObserver
	starts starts
}

func (c startCounter) Opened(id engine.TaskID, _ []gateway.Offset) { c.starts[id.String()]++ }

func newLayoutSparesTasks(f *fixture) {
	for _, topic := range []string{"extra", "out", "counts"} {
		f.cluster.CreateTopic(topic, 1)
	}
	t := streams.NewTopology("app")
	from(t, "extra").To("out", streams.String, streams.String)
	from(t, "lines").GroupByKey().Count("n").ToStream().To("counts", streams.String, streams.Decimal)
	got := starts{}
	s := steppedEngine{config: engine.Config{
		Observer: startCounter{starts: got}, MaintenanceInterval: time.Millisecond}}
	s.start(f, t)
	var processed int64
	expect := func(want starts) {
		f.Helper()
		s.until("the tasks", func(v *engine.View) bool { return v.Assigned && maps.Equal(got, want) })
		f.produce("lines", "k", "")
		processed++
		if s.process(processed); !maps.Equal(got, want) {
			f.Fatalf("the tasks have started %v times, want %v", got, want)
		}
	}
	expect(starts{"0_0": 1, "1_0": 1, "1_1": 1})
	f.succeed(f.admin.CreatePartitions(f.Context(), 1, "extra"))
	expect(starts{"0_0": 1, "0_1": 1, "1_0": 1, "1_1": 1})
	f.succeed(f.admin.CreatePartitions(f.Context(), 1, "counts"))
	expect(starts{"0_0": 1, "0_1": 1, "1_0": 2, "1_1": 2})
	f.expectValues("counts", "1", "2", "3")
}
