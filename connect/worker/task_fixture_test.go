package worker

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/gateway"
	"odradek/connect"
	"odradek/connect/internal/control"
	"odradek/connect/internal/pipeline"
	"odradek/connect/internal/task"
	"odradek/dev/testkit/suite"
	"odradek/node/nodetest"
)

const taskTestTimeout = 2 * time.Minute

// taskFixture holds a broker, and acts as the task.Config.Owner of the tasks that a test runs
// against it.
type taskFixture struct {
	*testing.T
	ctx               context.Context
	cluster           *nodetest.Cluster
	admin             *kadm.Client
	sessionTimeout    time.Duration
	records, rejected atomic.Int64
	failures, losses  atomic.Int64
	parts, topicIDs   sync.Map // by name
	warnings          sync.Map // a set of log lines
}

// Write receives a line of the tasks' log.
func (f *taskFixture) Write(line []byte) (int, error) {
	if text := string(line); strings.Contains(text, "level=WARN") {
		f.warnings.Store(text, nil)
	}
	return f.Output().Write(line)
}

func (f *taskFixture) warned(text string) bool {
	for line := range f.warnings.Range {
		if strings.Contains(line.(string), text) {
			return true
		}
	}
	return false
}

func (f *taskFixture) Confirm(gateway.Clock) error { return nil }
func (f *taskFixture) Started()                    {}
func (f *taskFixture) UseTopic(t gateway.Topic)    { f.topicIDs.Store(t.Name, t.ID) }
func (f *taskFixture) FailPart(p control.Part)     { f.parts.Store(p.Name, p) }
func (f *taskFixture) RecoverPart(name string)     { f.parts.Delete(name) }
func (f *taskFixture) HaltPart(_, _ string)        {}
func (f *taskFixture) HaltedParts() []control.Part { return nil }
func (f *taskFixture) PredatesRestore() bool       { return false }
func (f *taskFixture) CountFailure()               { f.failures.Add(1) }
func (f *taskFixture) ReportWaiting(string)        {}
func (f *taskFixture) CountLoss()                  { f.losses.Add(1) }
func (f *taskFixture) TopicID(name string) [16]byte {
	stored, _ := f.topicIDs.Load(name)
	id, _ := stored.([16]byte)
	return id
}
func (f *taskFixture) Topics() (names []string) {
	for name := range f.topicIDs.Range {
		names = append(names, name.(string))
	}
	slices.Sort(names)
	return names
}
func (f *taskFixture) Add(records, rejected int64) {
	f.records.Add(records)
	f.rejected.Add(rejected)
}

func newTaskFixture(t *testing.T, options ...nodetest.Option) *taskFixture {
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), taskTestTimeout)
	t.Cleanup(cancel)
	f := &taskFixture{T: t, ctx: ctx, cluster: nodetest.Start(t, append(options,
		nodetest.Topic("offsets", 2, "cleanup.policy=compact"),
		nodetest.Setting("group.initial.rebalance.delay.ms", "0"),
		nodetest.Setting("group.min.session.timeout.ms", "100"))...)}
	f.admin = kadm.NewClient(f.newClient())
	return f
}

func (f *taskFixture) newClient(options ...kgo.Opt) *kgo.Client {
	client := suite.Must(kgo.NewClient(append(options, kgo.SeedBrokers(f.cluster.Addrs()...))...))
	f.Cleanup(client.Close)
	return client
}

// start runs a task with key=value settings. The returned wait blocks until the task exits; stop
// cancels the task first.
func (f *taskFixture) start(plugin connect.Plugin, settings ...string) (wait, stop func() error) {
	values := map[string]string{
		"key.converter": "StringConverter", "value.converter.schemas.enable": "false"}
	for _, s := range settings {
		key, value, _ := strings.Cut(s, "=")
		values[key] = value
	}
	config := task.Config{Spec: suite.Must(pipeline.Parse(plugin, values, nil)), Owner: f,
		OffsetTopic: "offsets", TransactionalID: "c-0", InstanceID: "c-0",
		SessionTimeout: cmp.Or(f.sessionTimeout, 2*time.Second),
		Task: connect.Task{Connector: "c", Count: 1, Access: connect.UnrestrictedAccess(),
			Logger:        slog.New(slog.NewTextHandler(f, nil)),
			ClientOptions: []kgo.Opt{kgo.SeedBrokers(f.cluster.Addrs()...)}}}
	f.parts.Clear()
	ctx, cancel := context.WithCancel(f.ctx)
	wait = sync.OnceValue(func() error { return runTask(ctx, config) })
	go wait()
	f.Cleanup(func() { _ = wait() })
	return wait, func() error { cancel(); return wait() }
}

func (f *taskFixture) produce(topic string, partition int32, values ...string) {
	f.Helper()
	var records []*kgo.Record
	for _, v := range values {
		records = append(records, &kgo.Record{Topic: topic, Partition: partition, Value: []byte(v),
			Headers: []kgo.RecordHeader{{Key: "h", Value: []byte("v")}}})
	}
	client := f.newClient(kgo.RecordPartitioner(kgo.ManualPartitioner()))
	f.equal(client.ProduceSync(f.ctx, records...).FirstErr(), "<nil>")
}

func (f *taskFixture) consume(topic string, count int) (records []*kgo.Record) {
	f.Helper()
	client := f.newClient(kgo.ConsumeTopics(topic), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	for len(records) < count {
		fetches := client.PollFetches(f.ctx)
		f.equal(fetches.Err(), "<nil>")
		records = append(records, fetches.Records()...)
	}
	return records
}

func (f *taskFixture) equal(got any, want string) {
	if f.Helper(); fmt.Sprint(got) != want {
		f.Fatalf("got %v, want %s", got, want)
	}
}

func (f *taskFixture) contains(got any, parts ...string) {
	for _, part := range parts {
		if f.Helper(); !strings.Contains(fmt.Sprint(got), part) {
			f.Fatalf("got %v, want it to contain %q", got, part)
		}
	}
}

// expect checks that the connector's next events equal want.
func (f *taskFixture) expect(events <-chan string, want ...string) {
	f.Helper()
	for _, w := range want {
		select {
		case got := <-events:
			f.equal(got, w)
		case <-f.ctx.Done():
			f.Fatalf("no event, want %s", w)
		}
	}
}

func (f *taskFixture) await(what string, done func() bool) {
	f.Helper()
	suite.Await(f, taskTestTimeout, what, done)
	suite.NoError(f, f.ctx.Err())
}

func (f *taskFixture) failedPart(name string) (part control.Part) {
	f.Helper()
	f.await("the failure of "+name, func() bool {
		stored, failed := f.parts.Load(name)
		part, _ = stored.(control.Part)
		return failed
	})
	return part
}
