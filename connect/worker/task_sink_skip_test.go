package worker

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/connectapi"
	"odradek/client/gateway/franz"
	"odradek/connect"
	"odradek/connect/file"
	"odradek/connect/internal/control"
	"odradek/connect/internal/task"
	"odradek/core/protocol/ancestry"
	"odradek/dev/testkit/suite"
	"odradek/node/nodetest"
)

// runTo runs a sink of the topic "in" until it has committed an offset in partition 0.
func (f *taskFixture) runTo(offset int64, plugin connect.Plugin, settings ...string) {
	f.Helper()
	_, stop := f.start(plugin, append(settings, "topics=in")...)
	f.awaitOffset(offset)
	f.equal(stop(), "<nil>")
}

// staysHalted checks that two runs of a sink of the topic "in" halt.
func (f *taskFixture) staysHalted(cause string, plugin connect.Plugin, settings ...string) {
	f.Helper()
	for range 2 {
		wait, _ := f.start(plugin, append(settings, "topics=in")...)
		f.halts(wait(), cause)
		f.contains(wait(), "`odradek connect offsets skip c in`")
	}
}

// skip does what `odradek connect offsets skip` does for the topic "in".
func (f *taskFixture) skip() {
	g := suite.Must(franz.New(f.ctx, nil, kgo.SeedBrokers(f.cluster.Addrs()...)))
	defer g.Close()
	c := &cluster{gateway: g, admin: f.admin}
	changes := suite.Must(c.skipDeleted(task.Group("c"), map[string]any{topicKey: "in"}))
	report := suite.Must(g.DescribeAncestry(nil))
	suite.NoError(f, c.commitSinkOffsets(f.ctx, report, task.Group("c"), changes))
}

func (f *taskFixture) deleteRecords(partition int32, before int64) {
	offsets := kadm.Offsets{"in": {partition: {Topic: "in", Partition: partition, At: before}}}
	suite.NoError(f, suite.Must(f.admin.DeleteRecords(f.ctx, offsets)).Error())
}

func (f *taskFixture) expireOffsets() { suite.Must(f.admin.DeleteGroup(f.ctx, "connect-c")) }

func TestDeletedInputHaltsUntilItIsSkipped(t *testing.T) {
	suite.LongOnly(t)
	f := newTaskFixture(t, nodetest.Topic("in", 2))
	plugin, flushed := newChannelSink()
	f.produce("in", 0, "0", "1")
	f.deleteRecords(0, 1) // a new sink starts after these
	f.produce("in", 1, "2")
	_, stop := f.start(plugin, "topics=in")
	f.await("both records", func() bool { return len(flushed) == 2 })
	f.equal(stop(), "<nil>")

	plugin, flushed = newChannelSink()
	f.produce("in", 0, "3", "4")
	f.deleteRecords(0, 3)
	f.staysHalted("in-0: offsets 2 to 2 were deleted", plugin)
	f.skip()
	f.runTo(4, plugin)
	f.expect(flushed, "4")
	f.equal(len(flushed), "0")
}

func TestInputDeletedWhileTheSinkLagsHalts(t *testing.T) {
	suite.LongOnly(t)
	f := newTaskFixture(t, nodetest.Topic("in", 1))
	plugin, _ := newChannelSink()
	f.produce("in", 0, "1", "{", "2")
	wait, _ := f.start(plugin, "topics=in")
	f.failedPart("topic in")
	f.deleteRecords(0, 3)
	f.halts(wait(), "in-0: offsets 1 to 2 were deleted")
}

func TestInputDeletedBeforeTheFirstWriteHalts(t *testing.T) {
	suite.LongOnly(t)
	f := newTaskFixture(t, nodetest.Topic("in", 1))
	down, _ := hookSink{write: func(*connect.Task, connect.SinkRecord) error {
		return errors.New("the target is down")
	}}.plugin()
	f.produce("in", 0, "1", "2")
	wait, _ := f.start(down, "topics=in")
	f.contains(wait(), "the target is down")
	f.deleteRecords(0, 1)
	plugin, _ := newChannelSink()
	f.staysHalted("in-0: offsets 0 to 0 were deleted", plugin)
}

func TestNewSinkStartsAfterWhatExpiredBeforeItOpened(t *testing.T) {
	suite.LongOnly(t)
	f := newTaskFixture(t, nodetest.Topic("in", 1))
	down := connect.Plugin{OpenSink: func(context.Context, *connect.Task) (connect.Sink, error) {
		return nil, errors.New("the target is down")
	}}
	f.produce("in", 0, "0", "1")
	wait, _ := f.start(down, "topics=in")
	f.contains(wait(), "the target is down")
	f.deleteRecords(0, 1)
	plugin, flushed := newChannelSink()
	f.start(plugin, "topics=in")
	f.await("a record", func() bool { return len(flushed) > 0 || f.failures.Load() > 0 })
	f.equal(f.failures.Load(), "0")
	f.expect(flushed, "1")
}

func TestTargetWithoutItsOffsetCountsALossWithEarliest(t *testing.T) {
	suite.LongOnly(t)
	f := newTaskFixture(t, nodetest.Topic("in", 1))
	const earliest = "consumer.override.auto.offset.reset=earliest"
	discard := func(o *connect.SinkOffset) { o.Offset = connect.NoOffset }
	plugin, _ := hookSink{resume: discard}.plugin()
	f.produce("in", 0, "0", "1")
	f.runTo(2, plugin, earliest)
	f.deleteRecords(0, 1)
	f.produce("in", 0, "2")
	f.runTo(3, plugin, earliest)
	f.equal(f.losses.Load(), "1")
}

func TestResumedTopicBecomesActiveWithoutARecord(t *testing.T) {
	suite.LongOnly(t)
	f := newTaskFixture(t, nodetest.Topic("in", 1))
	plugin, _ := newChannelSink()
	f.produce("in", 0, "0")
	f.commit(at(1))
	f.start(plugin, "topics=in")
	suite.Await(f, waitTimeout, "an active topic", func() bool { return len(f.Topics()) > 0 })
}

// The task of the empty partition has never used the topic itself.
func TestEveryTaskHaltsAtARecreatedTopic(t *testing.T) {
	suite.LongOnly(t)
	f := newFixture(t)
	f.broker.CreateTopic("in", 2)
	client := suite.Must(kgo.NewClient(kgo.SeedBrokers(f.broker.Addrs()...),
		kgo.RecordPartitioner(kgo.ManualPartitioner())))
	defer client.Close()
	a := f.worker("a")
	f.put(a, "out", "collector topics=in tasks.max=2")
	f.await(2, func() any {
		groups, _ := kadm.NewClient(client).DescribeGroups(f.Context(), "connect-out")
		return len(groups["connect-out"].Members)
	})
	record := &kgo.Record{Topic: "in", Partition: 1, Value: []byte("1")}
	suite.NoError(f, client.ProduceSync(f.Context(), record).FirstErr())
	f.await("[in]", func() any { return f.get(a, "out").Topics })
	f.deleteTopic("in")
	f.broker.CreateTopic("in", 1)
	f.fails(errors.New(f.awaitHalt(a, "out").Error), "deleted and created again")
}

func TestDeletedInputOfAnAddedPartitionHalts(t *testing.T) {
	suite.LongOnly(t)
	f := newTaskFixture(t, nodetest.Topic("in", 1))
	plugin, _ := newChannelSink()
	f.produce("in", 0, "1")
	f.runTo(1, plugin)
	suite.Must(f.admin.CreatePartitions(f.ctx, 1, "in"))
	f.cluster.WaitForISR("in")
	f.produce("in", 1, "2")
	f.deleteRecords(1, 1)
	f.staysHalted("in-1: offsets 0 to 0 were deleted", plugin)
}

// The file sink's journal has the offset after the last record, which is that of the marker.
func TestDeletedMarkerIsNoGap(t *testing.T) {
	suite.LongOnly(t)
	f := newTaskFixture(t, nodetest.Topic("in", 1))
	path := filepath.Join(t.TempDir(), "out")
	producer := f.newClient(kgo.TransactionalID("source"))
	commit := func(value string) {
		suite.NoError(f, producer.BeginTransaction())
		record := &kgo.Record{Topic: "in", Value: []byte(value)}
		suite.NoError(f, producer.ProduceSync(f.ctx, record).FirstErr())
		suite.NoError(f, producer.EndTransaction(f.ctx, kgo.TryCommit))
	}
	commit("1")
	f.runTo(2, file.Sink(), "file="+path)
	f.deleteRecords(0, 2)
	commit("2")
	f.runTo(4, file.Sink(), "file="+path)
	f.deleteRecords(0, 4)
	f.expireOffsets()
	commit("3")
	f.runTo(6, file.Sink(), "file="+path)
	f.equal(strings.Fields(string(suite.Must(os.ReadFile(path)))), "[1 2 3]")
	f.equal(f.losses.Load(), "0")
}

func TestFileSinkHaltsAtDeletedInputAndARecreatedTopic(t *testing.T) {
	suite.LongOnly(t)
	f := newTaskFixture(t, nodetest.Topic("in", 1))
	path := filepath.Join(t.TempDir(), "out")
	f.produce("in", 0, "1")
	f.runTo(1, file.Sink(), "file="+path)
	f.produce("in", 0, "2", "3")
	f.deleteRecords(0, 2)
	f.staysHalted("offsets 1 to 1 were deleted", file.Sink(), "file="+path)
	f.skip()
	f.runTo(3, file.Sink(), "file="+path)

	stale := f.awaitOffset(3)
	f.recreate("in")
	f.produce("in", 0, "4", "5", "6", "7")
	f.staysHalted("deleted and created again", file.Sink(), "file="+path)
	f.commit(stale) // late
	f.staysHalted("deleted and created again", file.Sink(), "file="+path)
	f.skip()
	f.runTo(4, file.Sink(), "file="+path)
	f.equal(strings.Fields(string(suite.Must(os.ReadFile(path)))), "[1 3 4 5 6 7]")
	f.equal(f.losses.Load(), "0") // an alert must not follow the remedy
}

func TestExpiredOffsetsHaltUnlessAPolicyIsSet(t *testing.T) {
	suite.LongOnly(t)
	f := newTaskFixture(t, nodetest.Topic("in", 1))
	plugin, flushed := newChannelSink()
	f.produce("in", 0, "1")
	f.runTo(1, plugin)
	f.expireOffsets()
	f.staysHalted("have expired", plugin)
	f.equal(len(flushed), "1")
	f.skip()
	f.runTo(1, plugin)
	f.expireOffsets()
	f.runTo(1, plugin, "consumer.override.auto.offset.reset=earliest")
	f.expect(flushed, "1", "1", "1")
}

func TestDeliberateChangesAreNoExpiry(t *testing.T) {
	suite.LongOnly(t)
	f := newFixture(t)
	a := f.worker("a")
	f.put(a, "in", "counter")
	f.produceUpTo("in", 1)
	f.put(a, "out", "collector topics=numbers")
	topic := map[string]any{topicKey: "numbers"}
	partition := map[string]any{topicKey: "numbers", partitionKey: 0}
	alter := func(o control.Offset) func() error {
		return func() error { return a.AlterOffsets(f.Context(), "out", []control.Offset{o}) }
	}
	awaitActive := func() {
		suite.Await(f, taskTestTimeout, "the offset and the active topic", func() bool {
			offsets, _ := a.Offsets(f.Context(), "out")
			return len(offsets) > 0 && len(f.get(a, "out").Topics) > 0
		})
	}
	for _, change := range []func() error{
		func() error { return a.ResetOffsets(f.Context(), "out") },
		alter(control.Offset{Partition: partition}),
		alter(control.Offset{Partition: topic,
			Offset: map[string]any{offsetKey: connectapi.SkipDeleted}}),
		func() error {
			f.put(a, "out", "collector topics=numbers consumer.override.group.id=other")
			return nil
		},
	} {
		awaitActive()
		suite.NoError(f, a.SetState(f.Context(), "out", control.Stopped))
		suite.NoError(f, change())
		suite.NoError(f, a.SetState(f.Context(), "out", control.Running))
	}
	awaitActive()
}

// A sink that checks where its topic starts, as PostgreSQL's does, would miss this deletion.
func TestDeletionWhileANewSinkResumesHaltsIt(t *testing.T) {
	suite.LongOnly(t)
	f := newTaskFixture(t, nodetest.Topic("in", 1))
	f.produce("in", 0, "0", "1")
	plugin, flushed := hookSink{resume: func(*connect.SinkOffset) { f.deleteRecords(0, 1) }}.plugin()
	wait, stop := f.start(plugin, "topics=in")
	go func() {
		select {
		case <-flushed: // it has jumped
			_ = stop()
		case <-f.ctx.Done():
		}
	}()
	f.halts(wait(), "in-0: offsets 0 to 0 were deleted")
}

// A group stays in its initial rebalance delay after its last member has left.
func TestOffsetsOfASinkThatHasJustStartedCanBeReset(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	broker := nodetest.Start(t, nodetest.Setting("group.initial.rebalance.delay.ms", "2000"))
	client := suite.Must(kgo.NewClient(kgo.SeedBrokers(broker.Addrs()...)))
	defer client.Close()
	c := &cluster{admin: kadm.NewClient(client)}
	join := &kmsg.JoinGroupRequest{Group: "g", InstanceID: new("task:0"), ProtocolType: "consumer",
		Protocols:            []kmsg.JoinGroupRequestProtocol{{Name: "range"}},
		SessionTimeoutMillis: 10_000, RebalanceTimeoutMillis: 10_000}
	go func() { _, _ = join.RequestWith(t.Context(), client) }() // ends with the member's removal
	suite.Await(t, waitTimeout, "the member", func() bool {
		groups, _ := c.admin.DescribeGroups(t.Context(), "g")
		return len(groups["g"].Members) == 1
	})
	suite.NoError(t, c.removeTasks(t.Context(), "g", "task:"))
	suite.NoError(t, c.resetSinkOffsets(t.Context(), ancestry.Report{}, "g"))
}
