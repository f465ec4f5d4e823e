package worker

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"strings"
	"testing"
	"time"

	"odradek/connect"
	"odradek/connect/data"
	"odradek/dev/testkit/suite"
	"odradek/node/nodetest"
)

// listSource returns its records in one batch. It returns none if it is opened with a committed
// offset.
type listSource struct {
	records []connect.Record
	events  chan string
	idle    func()
}

func (s listSource) plugin() connect.Plugin {
	return connect.Plugin{
		OpenSource: func(_ context.Context, t *connect.Task) (connect.Source, error) {
			opened := s
			if offset := t.Offset(map[string]any{"list": 1}); offset != nil {
				s.events <- fmt.Sprint("resumed at ", offset)
				opened.records = nil
			}
			return &opened, nil
		}}
}

func newListSource(values ...string) listSource {
	s := listSource{events: make(chan string, 100), idle: func() {}}
	for _, v := range values {
		s.records = append(s.records, connect.Record{Topic: "out", Time: time.UnixMilli(4e11),
			Key: data.Value{Data: "k"}, Value: data.Value{Data: v}})
	}
	return s
}

func (s *listSource) Poll(context.Context) (b connect.Batch, err error) {
	if s.records == nil {
		s.idle()
		return b, nil
	}
	b.Records, s.records = s.records, nil
	b.Offsets = []connect.SourceOffset{
		{Partition: map[string]any{"list": 1}, Offset: map[string]any{"n": len(b.Records)}}}
	b.Position = func(i int) string { return fmt.Sprint("line ", i+1) }
	return b, nil
}

func (s *listSource) Committed(_ context.Context, c connect.Commit) error {
	s.events <- fmt.Sprint(c.Targets)
	return nil
}

func (s *listSource) Close() error {
	s.events <- "closed"
	return nil
}

func TestSourceCreatesItsTopicSkipsBadRecordsAndResumes(t *testing.T) {
	f, s := newTaskFixture(t), newListSource("a", strings.Repeat("x", 2<<20), "misrouted", "b")
	s.records[2].Topic = "no spaces"
	_, stop := f.start(s.plugin(), "errors.tolerance=all", "producer.override.compression.type=lz4",
		"topic.creation.default.partitions=3", "topic.creation.default.retention.ms=-1")
	f.expect(s.events, "[0 -1 -1 1]")
	f.equal([]any{stop(), f.records.Load(), f.rejected.Load()}, "[<nil> 2 2]")
	r := f.consume("out", 2)[1]
	f.equal([]any{string(r.Key), string(r.Value), r.Timestamp.UnixMilli()}, `[k "b" 400000000000]`)
	f.equal(len(suite.Must(f.admin.ListTopics(f.ctx, "out"))["out"].Partitions), "3")

	f.start(s.plugin())
	f.expect(s.events, "closed", "resumed at map[n:4]")
}

func TestOversizedRecordNamesItsPosition(t *testing.T) {
	const raised = "producer.override.max.request.size=3000000"
	f := newTaskFixture(t, nodetest.Topic("large", 1, "max.message.bytes=3000000"))
	s := newListSource("a", strings.Repeat("x", 2<<20))
	wait, _ := f.start(s.plugin(), "errors.retry.timeout=-1")
	f.contains(wait(), "line 2: record of", "raise producer.override.max.request.size")
	wait, _ = f.start(s.plugin(), raised)
	f.contains(wait(), "line 2 (", "max.message.bytes")

	s.records[1].Topic = "large"
	_, stop := f.start(s.plugin(), raised)
	f.consume("large", 1)
	f.equal([]any{stop(), len(f.consume("out", 1))}, "[<nil> 1]")
}

func TestPanicFailsTheTaskAfterItsLastBatch(t *testing.T) {
	f, s := newTaskFixture(t), newListSource("a")
	s.idle = func() { panic("boom") }
	wait, _ := f.start(s.plugin())
	f.contains(wait(), "connector panicked: boom", "task_source_test.go")
	f.expect(s.events, "[0]", "closed")

	s.idle = runtime.Goexit
	wait, _ = f.start(s.plugin())
	f.contains(wait(), "Goexit")
	f.expect(s.events, "resumed at map[n:1]", "closed")
}

func TestHungPollDelaysNeitherCommitNorStop(t *testing.T) {
	f, s, release := newTaskFixture(t, nodetest.Topic("out", 1)), newListSource("a"), make(chan bool)
	s.idle = func() { <-release }
	_, stop := f.start(s.plugin())
	f.consume("out", 1)
	f.equal(stop(), "<nil>")
	close(release)
	f.expect(s.events, "[0]", "closed")
}

func TestErrorsAreRetriedOnlyOnRequest(t *testing.T) {
	f, s, opens := newTaskFixture(t), newListSource("a"), 0
	flaky := connect.Plugin{
		OpenSource: func(ctx context.Context, t *connect.Task) (connect.Source, error) {
			if opens++; opens < 4 {
				return nil, errors.New("unreachable")
			}
			return s.plugin().OpenSource(ctx, t)
		}}
	wait, _ := f.start(flaky)
	f.equal(wait(), "unreachable")
	f.start(flaky, "errors.retry.timeout=60000", "errors.retry.delay.max.ms=1")
	f.expect(s.events, "[0]")
}
