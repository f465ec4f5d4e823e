package worker

import (
	"context"
	"errors"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/gateway"
	"odradek/connect/internal/control"
	"odradek/connect/internal/herder"
	"odradek/dev/testkit/suite"
)

func TestOnlyMovedTasksRestart(t *testing.T) {
	f := newFixture(t)
	a := f.worker("a")
	f.put(a, "in", "counter tasks.max=4")
	f.produceUpTo("in", 1)
	f.limit.Store(100)
	b := f.worker("b")
	f.awaitTasks(b, "in", "RUNNING@a:2 RUNNING@b:2")
	f.put(b, "in", "counter tasks.max=4")
	suite.NoError(f, a.stop())
	f.awaitTasks(b, "in", "RUNNING@b:4")
	f.produceUpTo("in", 101)
	f.equal(f.opened.Load(), 4+2+2)
}

func TestAnIsolatedWorkerLosesItsTasks(t *testing.T) {
	suite.LongOnly(t)
	f := newFixture(t)
	var network link
	a, b := f.start(network.attach(f.config("a", shortSession))), f.worker("b")
	f.put(b, "in", "counter tasks.max=2")
	f.awaitTasks(b, "in", "RUNNING@a:1 RUNNING@b:1")
	f.produceUpTo("in", 2)
	network.down.Store(true)
	f.awaitTasks(b, "in", "RUNNING@b:2")
	f.await(2, func() any { return f.opened.Load() - f.closed.Load() })
	f.await(true, func() any { return a.Health() != nil })
	f.produceUpTo("in", 4)
	network.down.Store(false)
	f.awaitTasks(b, "in", "RUNNING@a:1 RUNNING@b:1")
	f.produceUpTo("in", 6)
}

func TestARestartedWorkerDoesNotWaitForItsSession(t *testing.T) {
	suite.LongOnly(t)
	f := newFixture(t)
	var network link
	defer network.down.Store(false)
	f.put(f.start(network.attach(f.config("a", longSession))), "in", "counter")
	f.produceUpTo("in", 2)
	network.down.Store(true)
	f.start(f.config("a", longSession))
	f.produceUpTo("in", 4)
}

func TestTheOlderOfTwoWorkersWithOneIDExits(t *testing.T) {
	suite.LongOnly(t)
	f := newFixture(t)
	old := f.worker("a")
	f.put(old, "in", "counter")
	f.produceUpTo("in", 2)
	f.worker("a")
	f.fails(old.wait(), "give each worker a unique ID")
	f.produceUpTo("in", 4)
}

func TestConcurrentEditsAreAtomic(t *testing.T) {
	suite.LongOnly(t)
	f := newFixture(t)
	workers := []process{f.worker("a"), f.worker("b"), f.worker("c")}
	f.put(workers[0], "in", "counter")
	increment := func(config map[string]string) (map[string]string, error) {
		config["user"] += "x"
		return config, nil
	}
	var edits sync.WaitGroup
	for i := range 12 {
		edits.Go(func() {
			if _, _, err := workers[i%3].Put(t.Context(), "in", "", increment); err != nil {
				t.Error(err)
			}
		})
	}
	edits.Wait()
	for _, w := range workers {
		f.equal(len(f.get(w, "in").Config["user"]), 12)
	}
}

// startZombie runs a herder with a source connector of two tasks, which do no work and call onStop
// when stopped. It returns a store and the second task.
func (f *fixture) startZombie(onStop func(*herder.Task)) (*herder.Store, *herder.Task) {
	config := f.config("a", longSession)
	config.setDefaults()
	spawned := make(chan *herder.Task, 16)
	h := herder.New(f.gateway(f.Context()), herder.Config{Layout: config.layout(), WorkerID: "a",
		SessionTimeout: longSession, Logger: config.Logger, Spawn: func(t *herder.Task) func() {
			t.Started()
			spawned <- t
			return func() { onStop(t) }
		}})
	f.spawn(func(context.Context) error {
		defer h.Close()
		return h.Run()
	})
	store := herder.OpenStore(f.gateway(f.Context()), config.layout())
	f.Cleanup(store.Close)
	suite.NoError(f, resize(store, 2))
	<-spawned
	return store, <-spawned
}

func resize(s *herder.Store, tasks int) error {
	_, _, err := s.Put("in", "", func(map[string]string) (herder.Spec, error) {
		return herder.Spec{Source: true, Tasks: tasks}, nil
	})
	return err
}

func TestEarlierTasksAreFenced(t *testing.T) {
	noWrites := func(herder.Spec) (herder.OffsetChange, error) { return herder.OffsetChange{}, nil }
	for name, c := range map[string]struct {
		change func(*herder.Store) error
		tasks  int
	}{
		"fewer tasks": {func(s *herder.Store) error { return resize(s, 1) }, 1},
		"recreated": {func(s *herder.Store) error {
			return errors.Join(s.Delete("in"), resize(s, 1))
		}, 1},
		"offsets": {func(s *herder.Store) error {
			return errors.Join(s.SetState("in", control.Stopped), s.ChangeOffsets("in", noWrites))
		}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t)
			store, zombie := f.startZombie(func(t *herder.Task) { t.Exit(nil) })
			g := f.gateway(t.Context())
			producer, err := g.NewProducer(
				gateway.ProducerConfig{TransactionalID: zombie.TransactionalID, Timeout: waitTimeout})
			suite.NoError(f, err)
			defer producer.Close()
			suite.NoError(f, zombie.Confirm(g))
			suite.NoError(f, c.change(store))
			f.await(true, func() any {
				got, _ := store.Get("in")
				return c.tasks == 0 || got.Tasks[0].State == control.Running
			})
			producer.Send(gateway.TopicPartition{Topic: "numbers"}, gateway.Record{})
			f.equal(producer.Commit(gateway.Generation{}, nil).Outcome, gateway.Fenced)
		})
	}
}

func TestARevokedTaskIsNeverConfirmed(t *testing.T) {
	suite.LongOnly(t)
	f := newFixture(t)
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	store, zombie := f.startZombie(func(*herder.Task) { stop() })
	suite.NoError(f, resize(store, 1))
	f.equal(zombie.Confirm(f.gateway(ctx)), gateway.ErrStopped)
}

func (f *fixture) produce(records ...*kgo.Record) {
	client, err := kgo.NewClient(kgo.SeedBrokers(f.broker.Addrs()...))
	suite.NoError(f, err)
	defer client.Close()
	suite.NoError(f, client.ProduceSync(f.Context(), records...).FirstErr())
}

func TestForeignGroupsAndTopicsAreRejected(t *testing.T) {
	suite.LongOnly(t)
	f := newFixture(t)
	f.broker.CreateTopic("java1-configs", 1, "cleanup.policy=compact")
	f.produce(&kgo.Record{Topic: "java1-configs", Key: []byte("session-key"), Value: []byte("{}")})
	f.broker.CreateTopic("java2-status", 5, "cleanup.policy=compact")
	f.broker.CreateTopic("lossy-offsets", 1)
	g := f.gateway(t.Context())
	f.joinGroup("java3", "consumer", "")
	f.runConnector("counter name=in", nil)
	f.produceUpTo("in", 1)
	for group, want := range map[string]string{
		"java1":         `topic "java1-configs" has a record at offset 0`,
		"java2":         `topic "java2-status" has 5 partitions`,
		"java3":         `group "java3" has members that are not Odradek workers`,
		"lossy":         `"lossy-offsets" has cleanup.policy=delete`,
		foregroundGroup: "between workers and foreground runs",
	} {
		config := f.config("a", longSession)
		config.Group = group
		f.fails(f.start(config).wait(), want)
	}
	ends, err := g.ListOffsets(gateway.HighWatermark,
		[]gateway.TopicPartition{{Topic: "java1-configs"}, {Topic: "java3-configs"}})
	suite.NoError(f, err)
	f.equal(ends, "[1 0]")
}

// joinGroup joins a group, retrying until the group has no member with another protocol.
func (f *fixture) joinGroup(group, protocolType, instance string) gateway.Member {
	member, err := f.gateway(f.Context()).NewMember(gateway.MemberConfig{
		Group: group, InstanceID: instance, ProtocolType: protocolType, Protocol: "other",
		SessionTimeout: longSession, RebalanceTimeout: time.Minute,
		HeartbeatInterval: 20 * time.Millisecond,
		Assign: func([]gateway.MemberMetadata) ([][]byte, error) {
			return [][]byte{{}}, nil
		}})
	suite.NoError(f, err)
	f.Cleanup(member.Leave)
	f.await(nil, func() any {
		_, err := member.Join(nil)
		return err
	})
	return member
}
