package worker

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/gateway"
	"odradek/connect"
	"odradek/connect/internal/control"
	"odradek/connect/internal/herder"
	"odradek/dev/testkit/suite"
)

func (f *fixture) runOffsets(name string) RunOffsets {
	return RunOffsets{f.config("", longSession), map[string]string{"name": name}}
}

func (f *fixture) withProperties(pairs ...string) Config {
	config := f.config("a", longSession)
	config.Properties = map[string]string{}
	for _, pair := range pairs {
		name, value, _ := strings.Cut(pair, "=")
		config.Properties[name] = value
	}
	return config
}

func (f *fixture) runWith(config Config, text string) process {
	return f.spawn(
		func(ctx context.Context) error { return RunConnector(ctx, config, settings(text), nil) })
}

func (f *fixture) awaitLog(text string) {
	f.Helper()
	f.await(true, func() any { return strings.Contains(strings.Join(f.log.all(), ""), text) })
}

// storeOffset writes the offset of shard 0 of the connector "in", as another program would.
func (f *fixture) storeOffset(topic string, next int, at time.Time) {
	suite.NoError(f, f.gateway(f.Context()).CreateTopics([]gateway.TopicSpec{{Name: topic,
		Partitions: 1, Configs: []gateway.TopicConfig{{Name: "cleanup.policy", Value: "compact"}}}}))
	f.produce(&kgo.Record{Topic: topic, Key: []byte(`["in",{"shard":0}]`),
		Value: fmt.Appendf(nil, `{"next":%d}`, next), Timestamp: at})
}

func shardAt(shard, next int64) []connect.SourceOffset {
	return []connect.SourceOffset{
		{Partition: map[string]any{"shard": shard}, Offset: map[string]any{"next": next}}}
}

func TestASourceMovesBetweenRunsAndWorkers(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	for _, group := range []string{groupDefault, "unrelated"} {
		t.Run(group, func(t *testing.T) {
			f := newFixture(t)
			run := f.runConnector("counter name=in tasks.max=3", nil)
			f.produceUpTo("in", 1)
			a := f.start(f.withProperties("group.id=" + group))
			f.limit.Store(200)
			f.put(a, "in", "counter tasks.max=2")
			f.equal(errors.Is(run.wait(), ErrReplaced), true)
			f.produceUpTo("in", 201)
			f.fails(f.runConnector("counter name=in", nil).wait(), "connect stop in")
			suite.NoError(f, a.Delete(t.Context(), "in"))
			run = f.runConnector("counter name=in", nil)
			f.produceUpTo("in", 300)
			suite.NoError(f, run.stop())
			f.put(a, "in", "counter")
			f.produceUpTo("in", 301)
		})
	}
}

func TestASinkMovesBetweenRunsAndWorkers(t *testing.T) {
	suite.LongOnly(t)
	const sink = "collector name=out topics=numbers consumer.override.group.id=custom"
	f := newFixture(t)
	run := f.runConnector(sink, nil)
	f.produceValues("a")
	f.awaitCollected("a")
	a := f.start(f.withProperties("group.id=unrelated"))
	f.put(a, "out", sink)
	f.equal(errors.Is(run.wait(), ErrReplaced), true)
	f.produceValues("b")
	f.awaitCollected("ab")
	f.fails(f.runConnector(sink, nil).wait(), "connect stop out")
	suite.NoError(f, a.SetState(t.Context(), "out", control.Stopped))
	g := f.gateway(t.Context())
	f.await(true, func() any {
		committed, err := g.FetchOffsets("custom", []gateway.TopicPartition{{Topic: "numbers"}})
		return err == nil && committed[0].Offset == 2
	})
	f.fails(f.runOffsets("out").Reset(t.Context()), "the connector's file")
	suite.NoError(f, RunOffsets{f.config("", longSession), settings(sink)}.Reset(t.Context()))
	f.runConnector(sink, nil)
	f.awaitCollected("abab")
}

func TestAWorkerShowsAndResetsTheOffsetsOfARun(t *testing.T) {
	suite.LongOnly(t)
	f, ctx := newFixture(t), t.Context()
	run := f.runConnector("counter name=in", nil)
	f.produceUpTo("in", 2)
	offsets := f.runOffsets("in")
	f.fails(f.runOffsets("typo").Reset(ctx), "no run of connector")
	f.fails(offsets.Alter(ctx, shardAt(9, 7)), "the connector's file")
	suite.NoError(f, offsets.Alter(ctx, shardAt(0, 7)))
	f.equal(errors.Is(run.wait(), ErrReplaced), true)
	a := f.worker("a")
	_, _, err := a.Put(ctx, "in", control.Stopped, replaceWith("counter"))
	suite.NoError(f, err)
	shown, err := a.Offsets(ctx, "in")
	suite.NoError(f, err)
	f.equal(shown[:2], append(shardAt(0, 7), shardAt(1, 2)...))
	suite.NoError(f, a.ResetOffsets(ctx, "in"))
	f.equal(fmt.Sprint(offsets.Read(ctx)), "[] <nil>")
}

func TestStaleOffsetsOfTheReleasedVersionHalt(t *testing.T) {
	suite.LongOnly(t)
	f := newFixture(t)
	f.storeOffset(foregroundGroup+"-offsets-in", 1, time.Now().Add(-2*time.Hour))
	f.storeOffset(groupDefault+"-offsets", 5, time.Now().Add(-time.Hour))
	f.fails(f.runConnector("counter name=in", nil).wait(), "more recent ones")
	suite.NoError(f, f.runOffsets("in").Alter(t.Context(), shardAt(0, 0)))
	f.runConnector("counter name=in", nil)
	f.produceUpTo("in", 2)
}

func TestASourceDoesNotStartWhileItsOffsetsAreLost(t *testing.T) {
	suite.LongOnly(t)
	f, ctx := newFixture(t), t.Context()
	suite.NoError(f,
		RunOffsets{f.config("", 0), settings("counter name=in")}.Alter(ctx, shardAt(0, 1)))
	successor := f.runWith(f.withProperties("group.id=g"), "counter name=in")
	f.await(1, func() any { return f.opened.Load() })
	suite.NoError(f, successor.stop())
	g := f.gateway(ctx)
	topics, err := g.DescribeTopics([]string{"g-run-offsets-in"})
	suite.NoError(f, err)
	suite.NoError(f, g.DeleteTopics([][16]byte{topics[0].ID}))
	f.runConnector("counter name=in", nil)
	f.awaitLog("cannot be taken back")
	f.equal(f.opened.Load(), 1)
}

func TestJavaOffsetsAreImportedOnce(t *testing.T) {
	t.Parallel()
	for name, property := range map[string]string{"topic": "offset.storage.topic=java",
		"file": "offset.storage.file.filename=../internal/offsets/testdata/standalone.offsets"} {
		t.Run(name, func(t *testing.T) {
			f, ctx := newFixture(t), t.Context()
			f.storeOffset("java", 2, time.Now())
			f.runWith(f.withProperties(property), "counter name=in")
			f.await(1, func() any { return f.opened.Load() })
			f.equal(fmt.Sprint(f.runOffsets("in").Read(ctx)), fmt.Sprint(shardAt(0, 2), nil))
			suite.NoError(f, f.runOffsets("in").Reset(ctx))
			f.runWith(f.withProperties(property), "counter name=in")
			f.await(1, func() any { return f.closed.Load() })
			f.produceUpTo("in", 3)
		})
	}
}

func TestRunsOfSimilarNamesAreIndependent(t *testing.T) {
	suite.LongOnly(t)
	f := newFixture(t)
	g := f.gateway(t.Context())
	// Version 0.3 used this ID for all runs.
	shared, err := g.NewProducer(
		gateway.ProducerConfig{TransactionalID: foregroundGroup + ":configs", Timeout: time.Minute})
	suite.NoError(f, err)
	defer shared.Close()
	f.runConnector("counter name=a.b", nil)
	f.produceUpTo("a.b", 1)
	// Leave a transaction open in the first connector's offset topic, as a killed run would.
	shared.Send(gateway.TopicPartition{Topic: foregroundGroup + "-offsets-a-b"},
		gateway.Record{Key: []byte("key"), Timestamp: time.Now().UnixMilli()})
	f.equal(len(shared.Flush()), 1)
	for limit := range int64(2) {
		run := f.runConnector("counter name=a_b", nil)
		f.produceUpTo("a_b", limit+2)
		suite.NoError(f, run.stop())
	}
	suite.NoError(f, shared.Commit(gateway.Generation{}, nil).Err)
	f.put(f.worker("a"), "a_b", "counter")
	f.produceUpTo("a_b", 4)
}

func TestTheEmptyGroupOfJavaWorkersIsRejected(t *testing.T) {
	f := newFixture(t)
	f.joinGroup("java", "connect", "").Leave()
	f.fails(f.start(f.withProperties("group.id=java")).wait(), "belongs to Java workers")
}

func TestOverridesCannotSelectAnotherCluster(t *testing.T) {
	suite.LongOnly(t)
	const source = "counter name=in producer.override.bootstrap.servers="
	f := newFixture(t)
	f.fails(f.runConnector(source+"elsewhere.invalid:1", nil).wait(), "no address of the worker's")
	f.runConnector(source+f.broker.Addr(1), nil)
	f.produceUpTo("in", 1)
}

func TestRetriesKeepTheDeploymentAndRepeatNoNotice(t *testing.T) {
	suite.LongOnly(t)
	f := newFixture(t)
	seen := map[string]bool{}
	for _, group := range []string{"a", "a", "b"} {
		var deployments journal
		config := f.withProperties("group.id=" + group)
		config.Plugins[0].OpenSource = func(_ context.Context, t *connect.Task) (connect.Source, error) {
			fmt.Fprint(&deployments, t.Deployment)
			return nil, errors.New("unreachable")
		}
		run := f.runWith(config, "counter name=in plugin.path=x")
		f.await(true, func() any { return len(deployments.all()) > 1 })
		suite.NoError(f, run.stop())
		seen[deployments.all()[0]], seen[deployments.all()[1]] = true, true
	}
	f.equal(len(seen), 2)
	f.equal(strings.Count(strings.Join(f.log.all(), ""), "no effect here: plugin.path"), 3)
}

func TestOnlyOneOfTwoOverlappingMovesCommits(t *testing.T) {
	suite.LongOnly(t)
	f := newFixture(t)
	var config Config
	config.setDefaults()
	move := func(meanwhile func() error) error {
		store := herder.OpenStore(f.gateway(t.Context()), config.layout())
		defer store.Close()
		return store.Exclusive("deleted", func(control.Connector) ([]herder.Write, error) {
			return []herder.Write{{Partition: gateway.TopicPartition{Topic: "numbers"}}}, meanwhile()
		})
	}
	f.fails(move(func() error {
		suite.NoError(f, move(func() error { return nil }))
		return nil
	}), "has changed meanwhile")
}

// toTrial makes a counter write to another topic.
const toTrial = " transforms=r transforms.r.type=RegexRouter transforms.r.regex=.* " +
	"transforms.r.replacement=trial"

// runTrial runs the source "in" with toTrial, until it has written all numbers.
func (f *fixture) runTrial() process {
	f.Helper()
	var records atomic.Int64
	run := f.runConnector("counter name=in"+toTrial, func(p Progress) { records.Store(p.Records) })
	f.await(shards*f.limit.Load(), func() any { return records.Load() })
	return run
}

func TestAWorkerLeavesATrialRunAlone(t *testing.T) {
	suite.LongOnly(t)
	f := newFixture(t)
	f.limit.Store(2)
	trial := f.runTrial()
	f.put(f.worker("a"), "in", "counter")
	f.produceUpTo("in", 3)
	suite.NoError(f, trial.stop())
	f.fails(f.runConnector("counter name=in", nil).wait(), "those for its current topics")
	f.awaitLog("connector halted")
}

func TestATrialRunLeavesTheOffsetsOfWorkersAlone(t *testing.T) {
	suite.LongOnly(t)
	f := newFixture(t)
	run := f.runConnector("counter name=in", nil)
	f.produceUpTo("in", 1)
	suite.NoError(f, run.stop())
	a := f.worker("a")
	f.put(a, "in", "counter")
	f.produceUpTo("in", 2)
	suite.NoError(f, a.Delete(t.Context(), "in"))
	f.await(f.opened.Load(), func() any { return f.closed.Load() })
	f.limit.Store(4)
	f.runTrial()
	f.put(a, "in", "counter")
	f.produceUpTo("in", 5)
}

func TestSinksThatShareOnlyTheirNameAreIndependent(t *testing.T) {
	suite.LongOnly(t)
	const sink = "collector name=out topics=numbers"
	f := newFixture(t)
	f.put(f.worker("a"), "out", sink)
	f.produceValues("a")
	f.awaitCollected("a")
	f.runConnector(sink+" consumer.override.group.id=trial", nil)
	f.awaitCollected("aa")
}

func TestAMovedSourceNoticesARecreatedTopic(t *testing.T) {
	suite.LongOnly(t)
	f := newFixture(t)
	a, g := f.worker("a"), f.gateway(t.Context())
	f.put(a, "in", "counter")
	f.produceUpTo("in", 1)
	f.await("[numbers]", func() any { return f.get(a, "in").Topics })
	suite.NoError(f, a.SetState(t.Context(), "in", control.Stopped))
	suite.NoError(f, a.stop())
	topics, err := g.DescribeTopics([]string{"numbers"})
	suite.NoError(f, err)
	suite.NoError(f, g.DeleteTopics([][16]byte{topics[0].ID}))
	f.limit.Store(2)
	for range 2 {
		f.fails(f.runConnector("counter name=in", nil).wait(), "offsets reset in --run`")
	}
	offsets := RunOffsets{f.config("", longSession), settings("counter name=in")}
	suite.NoError(f, offsets.Reset(t.Context()))
	f.runConnector("counter name=in", nil)
	f.produceUpTo("in", 2)
}

func TestASourceHaltsWithAnotherOffsetTopic(t *testing.T) {
	suite.LongOnly(t)
	f := newFixture(t)
	a := f.worker("a")
	f.put(a, "in", "counter")
	f.produceUpTo("in", 1)
	suite.NoError(f, a.stop())
	a = f.start(f.withProperties("offset.storage.topic=other"))
	f.awaitLog("offset.storage.topic has changed")
	suite.NoError(f, a.stop())
	_, err := f.worker("a").Restart(t.Context(), "in", control.AllTasks, false)
	suite.NoError(f, err)
	f.produceUpTo("in", 2)
}
