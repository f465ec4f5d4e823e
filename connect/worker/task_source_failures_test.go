package worker

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"

	"odradek/client/gateway"
	"odradek/connect"
	"odradek/connect/data"
	"odradek/connect/internal/control"
	"odradek/dev/testkit/suite"
	"odradek/node/nodetest"
)

// partedSource has a part for each topic, with records up to a limit. A batch has a record of each.
type partedSource struct {
	topics []string
	limit  *atomic.Int64
	task   *connect.Task
	next   map[string]int64
}

func newPartedSource(topics ...string) (connect.Plugin, *atomic.Int64) {
	limit := new(atomic.Int64)
	limit.Store(2)
	open := func(_ context.Context, t *connect.Task) (connect.Source, error) {
		s := &partedSource{topics, limit, t, map[string]int64{}}
		for _, topic := range topics {
			s.next[topic], _ = t.Offset(map[string]any{"part": topic})["next"].(int64)
		}
		return s, nil
	}
	return connect.Plugin{OpenSource: open}, limit
}

func (s *partedSource) Poll(context.Context) (b connect.Batch, err error) {
	for _, topic := range s.topics {
		if s.next[topic] < s.limit.Load() && !slices.Contains(s.task.Suspended, topic) {
			s.next[topic]++
			b.Records = append(b.Records, connect.Record{Topic: topic,
				Value:   data.Value{Data: s.next[topic]},
				Headers: []connect.Header{{Key: strings.Repeat("x", 200)}}})
			b.Offsets = append(b.Offsets, connect.SourceOffset{
				Partition: map[string]any{"part": topic}, Offset: map[string]any{"next": s.next[topic]}})
		}
	}
	b.Part = func(i int) string { return b.Records[i].Topic }
	return b, nil
}

func (s *partedSource) Close() error { return nil }

func (f *taskFixture) expectValues(topic string, want ...string) {
	f.Helper()
	var got []string
	for _, r := range f.consume(topic, len(want)) {
		got = append(got, string(r.Value))
	}
	f.equal(strings.Join(got, " "), strings.Join(want, " "))
}

func TestUnwritableTopicsSuspendOnlyTheirParts(t *testing.T) {
	suite.LongOnly(t)
	f := newACLFixture(t, nodetest.Topic("good", 1), nodetest.Topic("readonly", 1),
		nodetest.Topic("tiny", 1, "max.message.bytes=100"),
		nodetest.Topic("keyed", 1, "cleanup.policy=compact"))
	lift := f.allowOnly("readonly", kadm.OpRead)
	plugin, limit := newPartedSource(
		"good", "readonly", "tiny", "keyed", "absent", "offsets", "__transaction_state")
	f.start(plugin, "topic.creation.default.cleanup.policy=invalid")
	f.expectValues("good", "1", "2")
	for part, cause := range map[string]string{"readonly": "not authorized", "absent": "create topics",
		"tiny": "max.message.bytes", "keyed": "INVALID_RECORD", "offsets": "state of workers",
		"__transaction_state": "state of brokers"} {
		f.contains(f.failedPart(part), cause)
	}
	lift()
	limit.Store(3)
	f.awaitRecovery("readonly")
	f.expectValues("readonly", "1", "2", "3")
	f.expectValues("good", "1", "2", "3")
}

func TestRecreatedOutputTopicHaltsItsPart(t *testing.T) {
	suite.LongOnly(t)
	f := newTaskFixture(t, nodetest.Topic("out", 1), nodetest.Topic("good", 1))
	plugin, limit := newPartedSource("out", "good")
	_, stop := f.start(plugin)
	f.expectValues("out", "1", "2")
	f.equal(stop(), "<nil>")
	f.recreate("out")
	limit.Store(3)
	f.start(plugin)
	f.expectValues("good", "1", "2", "3")
	f.equal(f.losses.Load(), "0")
	f.contains(f.failedPart("out"), "deleted and created again", "`odradek connect offsets reset c`")
	f.equal(f.failedPart("out").Halted, "true")
}

// Deleting a connector empties its active topics, but keeps its offsets.
func TestSourceThatWasCreatedAgainHaltsAtARecreatedTopic(t *testing.T) {
	suite.LongOnly(t)
	f := newFixture(t)
	a := f.worker("a")
	f.put(a, "in", "counter")
	f.produceUpTo("in", 1)
	suite.NoError(f, a.Delete(t.Context(), "in"))
	f.deleteTopic("numbers")
	f.put(a, "in", "counter")
	f.await(control.Running, func() any { return f.get(a, "in").Tasks[0].State })
	f.limit.Add(1)
	f.fails(errors.New(f.awaitHalt(a, "in").Error), "deleted and created again")
}

func TestRecreatedOutputIsALossIfThePluginChecksIt(t *testing.T) {
	suite.LongOnly(t)
	f := newTaskFixture(t, nodetest.Topic("out", 1))
	plugin, limit := newPartedSource("out")
	plugin.ChecksOutput = true
	f.start(plugin)
	f.expectValues("out", "1", "2")
	f.recreate("out")
	limit.Store(4)
	f.expectValues("out", "3", "4")
	f.equal(f.losses.Load(), "1")
}

func TestChangeOfOffsetsAcceptsARecreatedOutputTopic(t *testing.T) {
	suite.LongOnly(t)
	f, ctx := newFixture(t), t.Context()
	a := f.worker("a")
	f.put(a, "in", "counter")
	f.produceUpTo("in", 1)
	g := f.gateway(ctx)
	alter := func() error { return a.AlterOffsets(ctx, "in", suite.Must(a.Offsets(ctx, "in"))) }
	reset := func() error { return a.ResetOffsets(ctx, "in") }
	for _, c := range []struct {
		change       func() error
		activeTopics string
	}{
		{alter, "[numbers]"}, // the ledger needs them to check idle topics after a restore
		{reset, "[]"},
	} {
		f.await("[numbers]", func() any { return f.get(a, "in").Topics })
		f.deleteTopic("numbers")
		f.broker.CreateTopic("numbers", 1)
		f.limit.Add(1)
		f.fails(errors.New(f.awaitHalt(a, "in").Error), "deleted and created again")
		suite.NoError(f, a.SetState(ctx, "in", control.Stopped))
		suite.NoError(f, c.change())
		f.equal(f.get(a, "in").Topics, c.activeTopics)
		suite.NoError(f, a.SetState(ctx, "in", control.Running))
		f.await(true, func() any {
			ends, _ := g.ListOffsets(gateway.LastStableOffset, []gateway.TopicPartition{{Topic: "numbers"}})
			return len(ends) == 1 && ends[0] > 0
		})
	}
	f.produceUpTo("in", 3)
}

func TestHaltIsNotRetriedAndEndsTheReportedParts(t *testing.T) {
	suite.LongOnly(t)
	f := newTaskFixture(t)
	var opened *connect.Task
	open := func(_ context.Context, t *connect.Task) (connect.Source, error) {
		opened = t
		t.FailPart("file", errors.New("unreadable"))
		t.FailPart("file", errors.New("unreadable"))
		return nil, connect.Halt(errors.New("restored"))
	}
	wait, _ := f.start(connect.Plugin{OpenSource: open}, "errors.retry.timeout=-1")
	f.halts(wait(), "restored")
	opened.FailPart("file", errors.New("late"))
	_, failed := f.parts.Load("file")
	f.equal([]any{failed, f.failures.Load()}, "[false 1]")
}
