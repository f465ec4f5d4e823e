package engine_test

import (
	"context"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/dev/testkit/suite"
	"odradek/netio/wait"
	"odradek/streams"
)

const (
	pausePartitions    = 12
	pauseInputInterval = 10 * time.Millisecond
	pauseSession       = 4 * time.Second
)

// TestRebalancePause measures the longest gap between two records of a task under steady input, and
// logs it for the tasks that stay and for those that move. It checks only the output.
//
// A task that stays has paused for no more than 20 ms. One that moves has paused for under a
// second, or for the session timeout if the group's leader is dead.
func TestRebalancePause(t *testing.T) {
	suite.LongOnly(t)
	for _, c := range []struct {
		name  string
		event func(m *pauseMeter, leader *instance) (remaining []*instance)
	}{
		{"nothing", func(_ *pauseMeter, leader *instance) []*instance { return []*instance{leader} }},
		{"join", func(m *pauseMeter, leader *instance) []*instance {
			return []*instance{leader, m.start()}
		}},
		{"leave", func(_ *pauseMeter, leader *instance) []*instance { leader.stop(); return nil }},
		{"kill before it rejoins", func(m *pauseMeter, leader *instance) []*instance {
			leader.disconnect()
			return []*instance{m.start()}
		}},
		{"kill after it rejoins", func(m *pauseMeter, leader *instance) []*instance {
			added := m.start()
			m.f.await("the join", func() bool {
				return leader.Metrics().Rebalances > m.rebalances ||
					leader.Metrics().State == streams.StateRebalancing
			})
			leader.disconnect()
			return []*instance{added}
		}},
	} {
		t.Run(c.name, func(t *testing.T) { measurePause(newFixture(t), c.event) })
	}
}

func measurePause(f *fixture, event func(*pauseMeter, *instance) []*instance) {
	f.cluster.CreateTopic("steady", pausePartitions)
	m := &pauseMeter{f: f}
	leader := m.start()
	leader.awaitTasks(pausePartitions, 0)
	others := []*instance{m.start(), m.start()}
	awaitBalance(f, append(others, leader))
	m.rebalances = leader.Metrics().Rebalances

	ctx, cancel := context.WithCancel(f.Context())
	var input sync.WaitGroup
	defer input.Wait()
	defer cancel()
	client := f.newClient(kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerLinger(0))
	input.Go(func() {
		for wait.Sleep(ctx, pauseInputInterval) {
			for p := range int32(pausePartitions) {
				key := strconv.Itoa(int(p))
				f.counts[key]++
				client.Produce(f.Context(), &kgo.Record{
					Topic: "steady", Partition: p, Key: []byte(key), Value: []byte(key)}, nil)
			}
		}
	})
	wait.Sleep(ctx, time.Second)
	awaitBalance(f, append(others, event(m, leader)...))
	wait.Sleep(ctx, time.Second)
	cancel()
	input.Wait()
	f.expectCounts()
	stays, moves := m.longestGaps()
	f.Logf("longest pause: %v for a task that stays, %v for a task that moves", stays, moves)
}

func awaitBalance(f *fixture, instances []*instance) {
	f.Helper()
	f.await("the balance", func() bool {
		for _, in := range instances {
			if m := in.Metrics(); m.State != streams.StateRunning ||
				len(m.Tasks) != pausePartitions/len(instances) {
				return false
			}
		}
		return true
	})
}

// pauseMeter records when and where each task processes records.
type pauseMeter struct {
	f          *fixture
	rebalances int64 // the leader's count before the event

	lock  sync.Mutex
	tasks [pausePartitions]struct {
		last  time.Time
		gap   time.Duration
		owner *streams.Topology
		moved bool
	}
}

func (m *pauseMeter) start() *instance {
	t := streams.NewTopology("app")
	from(t, "steady").Peek(func(key, _ string) {
		m.lock.Lock()
		defer m.lock.Unlock()
		partition, _ := strconv.Atoi(key)
		task, now := &m.tasks[partition], time.Now()
		if task.owner != nil {
			task.gap, task.moved = max(task.gap, now.Sub(task.last)), task.moved || task.owner != t
		}
		task.last, task.owner = now, t
	}).GroupByKey().Count("counts").ToStream().To("counts", streams.String, streams.Decimal)
	return m.f.start(t, streams.Config{
		SessionTimeout: pauseSession, CommitInterval: 100 * time.Millisecond})
}

func (m *pauseMeter) longestGaps() (stays, moves time.Duration) {
	m.lock.Lock()
	defer m.lock.Unlock()
	for _, task := range m.tasks {
		if gap := task.gap.Round(time.Millisecond); task.moved {
			moves = max(moves, gap)
		} else {
			stays = max(stays, gap)
		}
	}
	return stays, moves
}
